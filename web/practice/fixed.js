// fixed.js - the questions that are written out, by the id of their lesson. Each comes with a scenario.
//
//   ask, why   the question, and the reason for its answer
//   given      the scenario's lines up to the situation that the question describes
//   outcome    its further lines, which show the answer
//   choices    the answers, each with the expectations that hold if it is true; `;` separates several
//   right      the place of the right answer among the choices, from 0
//
// tests/web/practice.mjs plays each scenario: at its end the right answer must hold, and no other one.

const THREE = ['nodes A B C', 'option pre-vote off', 'option check-quorum off'];
const LED = [...THREE, 'at lead elect A term 1 with B C; settle'];
const FIVE = [
  'nodes S1 S2 S3',
  'learners S4 S5',
  'option pre-vote off',
  'option check-quorum off',
  'at lead elect S3 term 1 with S1 S2; settle',
];
const JOINING = 'at joint change S3 joint S4 joining S5 joining; drop to S1; drop to S2';
const ARRIVAL = 'at arrive deliver append; deliver append-reply; drop';

const choice = (expect, en, zh = en) => ({ expect, en, zh });
const numbers = (list, expectOf) => list.map((number) => choice(expectOf(number), String(number)));

const PERSISTENCE = [
  {
    ask: {
      en: 'A, B and C have empty logs. B decides to vote for A in term 1, but loses power before the vote is on its disk. B restarts, and then only C asks for its vote, also in term 1. All replies that B has sent arrive. Who leads term 1?',
      zh: 'A、B、C 的日志都是空的。B 决定在任期 1 投给 A，但投票还没落盘就断电了。B 重启后，只有 C 向它拉票，也是在任期 1。B 发出过的回复全部送达。谁是任期 1 的领导者？',
    },
    given: [...THREE, 'at vote disk B slow; campaign A; deliver vote to B; drop vote; crash B; restart B; disk B fast'],
    outcome: ['at other campaign C; deliver vote to B; deliver vote-reply'],
    choices: [choice('A is leader', 'A'), choice('C is leader', 'C'), choice('no leader', 'Nobody', '没有领导者')],
    right: 1,
    why: {
      en: 'A reply leaves only after the vote is on disk, so A never got one. B is free to vote for C.',
      zh: '投票落盘之后回复才会发出，所以 A 从未得到这一票，B 可以投给 C。',
    },
  },
  {
    ask: {
      en: 'A leads B and C in term 1, and entry 1 is committed. A appends entries 2, 3 and 4, but its disk has stored none of them. B has stored and acknowledged all up to 4, and C all up to 3. Up to which index may A commit?',
      zh: 'A 在任期 1 领导 B 和 C，1 号条目已提交。A 追加了 2、3、4 号条目，但在它自己这里都还没落盘。B 已落盘并确认到 4 号，C 到 3 号。A 最多可以提交到哪个索引？',
    },
    given: [...LED, 'at write disk A slow; write A x=1; write A x=2; deliver append; write A x=3; deliver append to B'],
    outcome: ['at count deliver append-reply'],
    choices: numbers([1, 2, 3, 4], (index) => `commit ${index} on A`),
    right: 2,
    why: {
      en: "Only disks count. Entry 3 is on those of B and C, a majority. Entry 4 is on B's alone: A's memory is no copy.",
      zh: '算数的只有磁盘。3 号条目在 B 和 C 的磁盘上，已是多数；4 号只在 B 的磁盘上，A 内存里的那份不算。',
    },
  },
  {
    ask: {
      en: "A, B and C have committed and applied entries 1 to 4, and have no snapshot. They store only what Figure 2 requires. All lose power and restart. What is B's commit index before the next election?",
      zh: 'A、B、C 都已提交并应用 1 到 4 号条目，没有快照，只保存图 2 要求保存的状态。三个节点同时断电、重启。下一次选举之前，B 的提交索引是多少？',
    },
    given: [...LED, 'at write write A x=1; write A x=2; write A x=3; settle', 'expect commit 4 on A B C'],
    outcome: ['at power crash A B C; restart A B C'],
    choices: numbers([0, 1, 4], (index) => `commit ${index} on B`),
    right: 0,
    why: {
      en: 'The commit index is not stored. The entries are still committed, and B learns that from the next leader.',
      zh: '提交索引不必落盘。这些条目仍然是已提交的，B 会从下一位领导者那里得知。',
    },
  },
  {
    ask: {
      en: "The leader A has a snapshot up to entry 5, has deleted entries 1 to 5, and holds entries 6 and 7. B's log ends at entry 5, and C's at entry 4. Neither has a conflicting entry. Who needs the snapshot?",
      zh: '领导者 A 的快照覆盖到 5 号条目；它已删除 1 到 5 号，还持有 6、7 号。B 的日志到 5 号为止，C 的到 4 号为止，都没有冲突的条目。谁需要快照？',
    },
    given: [
      ...LED,
      'at four write A x=1; write A x=2; write A x=3; settle; crash C',
      'at five write A x=4; settle; crash B; compact A to 5',
      'at more write A x=5; write A x=6; drop; restart B C',
    ],
    outcome: ['at repair settle', 'expect logs equal'],
    choices: [
      choice('compacted 5 on B C', 'B and C', 'B 和 C'),
      choice('compacted 0 on B C', 'Neither', '都不需要'),
      choice('compacted 5 on A C; compacted 0 on B', 'Only C', '只有 C'),
    ],
    right: 2,
    why: {
      en: "C needs entry 5, which is gone. B needs only 6 and 7, and the snapshot's last index and term serve for the consistency check.",
      zh: 'C 需要的 5 号条目已被删除。B 只缺 6、7 号，一致性检查用快照记下的最后索引和任期就够了。',
    },
  },
];

const MEMBERSHIP = [
  {
    ask: {
      en: 'The voters are S1, S2 and S3. The leader S3 appends a joint configuration that adds S4 and S5. It reaches only these two, and is not committed. Which configuration does S4 use?',
      zh: '投票者是 S1、S2、S3。领导者 S3 追加了一个加入 S4 和 S5 的联合配置。它只到达这两个节点，没有提交。S4 使用哪个配置？',
    },
    given: [...FIVE, JOINING],
    outcome: [ARRIVAL, 'expect index 2 not committed'],
    choices: [
      choice('member S4 learner on S4', 'The old one', '旧配置'),
      choice('member S4 joining on S4', 'The joint one', '联合配置'),
      choice('member S4 voter on S4', 'The new one', '新配置'),
    ],
    right: 1,
    why: {
      en: 'A server uses the newest configuration in its log, whether that is committed or not.',
      zh: '节点总是使用自己日志里最新的配置，不管它是否已经提交。',
    },
  },
  {
    ask: {
      en: "Entry 2 is committed. It is a joint configuration of the old voters S1, S2, S3 and the new voters S3, S4, S5. Entries 3 to 5 are client commands, and all entries are of the leader S3's term. S1 has stored them up to 3, S2 up to 2, S3 and S4 up to 5, and S5 up to 4. Up to which index may S3 commit?",
      zh: '2 号条目已提交，它是联合配置：旧投票者为 S1、S2、S3，新投票者为 S3、S4、S5。3 到 5 号都是客户端命令，所有条目都属于领导者 S3 的任期。S1 存到 3 号，S2 到 2 号，S3 和 S4 到 5 号，S5 到 4 号。S3 最多可以提交到哪个索引？',
    },
    given: [
      ...FIVE,
      'at joint change S3 joint S1 leaving S2 leaving S4 joining S5 joining; settle',
      'at three write S3 x=1; drop to S2; deliver append',
      'at four write S3 x=2; drop to S1; drop to S2; deliver append',
      'at five write S3 x=3; deliver append to S4; drop append',
    ],
    outcome: ['at count deliver append-reply'],
    choices: numbers([2, 3, 4, 5], (index) => `commit ${index} on S3`),
    right: 1,
    why: {
      en: 'An entry needs both majorities. The new voters have one up to entry 5, but the old voters only up to entry 3, with S1 and S3.',
      zh: '条目需要两个多数派。新投票者的多数到了 5 号，旧投票者的多数（S1 和 S3）却只到 3 号。',
    },
  },
  {
    ask: {
      en: 'The voters S1, S2 and S3 are to be joined by S4 and S5. The joint configuration is only in the logs of S3, S4 and S5. In term 2, S1 gets the votes of S1 and S2, and S5 those of S3, S4 and S5. Who wins?',
      zh: '投票者原是 S1、S2、S3，现在要加入 S4 和 S5。联合配置只在 S3、S4、S5 的日志里。在任期 2，S1 得到 S1、S2 的票，S5 得到 S3、S4、S5 的票。谁当选？',
    },
    given: [...FIVE, JOINING, ARRIVAL],
    outcome: [
      'at ask campaign S1; campaign S5; deliver vote from S1 to S2; deliver vote from S5 to S3',
      'at count deliver vote from S5 to S4; drop vote; deliver vote-reply',
    ],
    choices: [
      choice('S1 is leader; S5 is candidate', 'Only S1', '只有 S1'),
      choice('S5 is leader; S1 is candidate', 'Only S5', '只有 S5'),
      choice('S1 is leader; S5 is leader', 'Both', '都当选'),
      choice('no leader', 'Neither', '都落选'),
    ],
    right: 0,
    why: {
      en: 'Each candidate counts by its own log. S1 needs two of the three old voters, and has them. S5 needs two old voters as well, and has only S3.',
      zh: '候选人按自己日志里的配置计票。S1 需要三个旧投票者中的两个，它得到了；S5 同样需要两个旧投票者，却只有 S3。',
    },
  },
  {
    ask: {
      en: 'Again only S3, S4 and S5 hold the joint configuration, as entry 2. S1 wins term 2 with the vote of S2, and then reaches all servers. Which configuration does S3 use in the end?',
      zh: '仍然只有 S3、S4、S5 持有联合配置，它是 2 号条目。S1 靠 S2 的一票赢得任期 2，随后联系上了所有节点。S3 最终使用哪个配置？',
    },
    given: [...FIVE, JOINING, ARRIVAL, 'at elect elect S1 term 2 with S2'],
    outcome: ['at repair settle'],
    choices: [
      choice('member S4 voter on S3', 'The new one', '新配置'),
      choice('member S4 joining on S3', 'The joint one', '联合配置'),
      choice('member S4 learner on S3', 'The old one', '旧配置'),
    ],
    right: 2,
    why: {
      en: "The joint entry was not committed, and S1's entry 2 replaces it. S3 falls back to the configuration before it.",
      zh: '联合配置没有提交，被 S1 的 2 号条目覆盖了。S3 退回到它之前的配置。',
    },
  },
];

const CLIENTS = [
  {
    ask: {
      en: 'A leads term 1, commits x=1, and is cut off. B wins term 2 and commits x=2. A still believes that it leads, and uses ReadIndex. A client asks it for x. What does the client get while A still believes so?',
      zh: 'A 是任期 1 的领导者，提交 x=1 之后被网络隔离。B 赢得任期 2，提交了 x=2。A 仍以为自己在领导，并使用 ReadIndex。客户端向它读 x。在 A 发现自己已不是领导者之前，客户端会得到什么？',
    },
    given: [...LED, 'at cut write A x=1; settle; isolate A', 'at elect elect B term 2 with C; write B x=2; run 200ms'],
    outcome: ['at read read A r; run 200ms', 'expect A is leader'],
    choices: [
      choice('read r index 2', 'x=1'),
      choice('read r index 4', 'x=2'),
      choice('read r pending', 'No answer', '得不到答复'),
    ],
    right: 2,
    why: {
      en: 'A may answer only after a majority has replied to a heartbeat that it sent after the read arrived. No reply reaches it.',
      zh: '读请求到达之后发出的心跳，要得到多数节点的回复，A 才能作答。可它一个回复也收不到。',
    },
  },
  {
    ask: {
      en: 'B holds entries 1 to 3 of term 1, and its commit index is 2. It wins term 2, and appends an empty entry 4. At once a client asks it for a linearizable read. Up to which index must B commit and apply before it answers?',
      zh: 'B 持有任期 1 的 1 到 3 号条目，提交索引是 2。它赢得任期 2，追加了不含命令的 4 号条目。紧接着，客户端向它发起线性一致的读。B 至少要提交并应用到哪个索引才能作答？',
    },
    given: [
      ...LED,
      'at write write A x=1; settle; write A x=2; deliver append; deliver append-reply; drop; crash A',
      'at elect elect B term 2 with C; read B r',
      'expect commit 2 on B',
    ],
    outcome: ['at answer settle'],
    choices: numbers([2, 3, 4], (index) => `read r index ${index}`),
    right: 2,
    why: {
      en: 'The old leader may have committed entry 3, and told its client. B can commit that entry only together with entry 4, of its own term.',
      zh: '旧领导者可能已经提交了 3 号条目并答复了客户端。而 B 只能让它随自己任期的 4 号条目一起提交。',
    },
  },
  {
    ask: {
      en: 'The leader A holds entries 1 to 4, all of its own term, and has committed up to 3. The follower B has applied up to 2. A client reads from B, which uses ReadIndex. Up to which index must B apply before it answers?',
      zh: '领导者 A 持有 1 到 4 号条目，都属于它自己的任期，已提交到 3 号。跟随者 B 应用到了 2 号。客户端向 B 读，B 使用 ReadIndex。B 至少要应用到哪个索引才能作答？',
    },
    given: [
      ...LED,
      'at write write A x=1; settle; write A x=2; deliver append to C; deliver append-reply; write A x=3',
      'expect commit 3 on A',
    ],
    outcome: ['at read read B r; deliver read; deliver read-reply'],
    choices: numbers([2, 3, 4], (index) => `read r index ${index}`),
    right: 1,
    why: {
      en: "The read index is the leader's commit index. A client may know of entry 3 already, but no client has been told that entry 4 is done.",
      zh: '读索引就是领导者的提交索引。3 号条目可能已有客户端知道，而 4 号还没有向任何客户端报告成功。',
    },
  },
  {
    ask: {
      en: 'x is 0, and there are no sessions. A client sends "add 1 to x" to the leader A. The entry reaches B but not C, and A crashes before it commits. B is elected. The client sends the command again, to B, which answers. What is x?',
      zh: 'x 是 0，没有使用会话。客户端把“x 加 1”发给领导者 A。条目到了 B，没到 C，A 还没提交就崩溃了。B 当选。客户端把命令重发给 B，并得到答复。x 是多少？',
    },
    given: [...LED, 'at write write A x+1; deliver append to B; drop; crash A'],
    outcome: ['at retry elect B term 2 with C; write B x+1; settle', 'expect write x+1 done'],
    choices: [choice('log C 1 2 2', '1'), choice('log C 1 1 2 2; commit 4 on C', '2')],
    right: 1,
    why: {
      en: 'A leader never deletes entries from its log, so B commits the first attempt too. The log holds the command twice.',
      zh: '领导者从不删除自己日志里的条目，所以第一次发出的命令也被 B 提交了。这条命令在日志里出现了两次。',
    },
  },
];

export const FIXED = {
  'persistence-and-snapshots': PERSISTENCE,
  'membership-changes': MEMBERSHIP,
  clients: CLIENTS,
};
