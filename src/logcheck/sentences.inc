/* sentences.inc - SENTENCE(name, English, Chinese). The placeholders, from struct fl__values:
 *
 *   {server} {peer}   a name                   {first} {last} {term} {other} {count}   a number
 *   {set}             "a, b and c"             {entries}   "entry 3", or "entries 3 to 5": first to last
 *   {names}           "a b c"                  {majority} {servers}   how many the cluster has
 *   {word}            text as it is            {them}      "it" or "them", for {entries} */

/* Refusals of the input. */
SENTENCE(NO_ROWS, "there are no logs; write one row of terms for each server, such as \"a: 1 1 2\"",
         "没有日志；请为每个节点写一行任期，例如“a: 1 1 2”")
SENTENCE(TOO_LONG, "the text is longer than {count} KiB; write only one row of terms for each server",
         "文本超过了 {count} KiB；请只为每个节点写一行任期")
SENTENCE(TOO_MANY_SERVERS, "there are more than {count} servers; the check takes at most {count}",
         "节点超过了 {count} 个；最多只能检查 {count} 个")
SENTENCE(TOO_MANY_ENTRIES,
         "this log has more than {count} entries; leave out the first entries, as far as all logs agree",
         "这份日志超过了 {count} 个条目；请去掉开头各份日志都相同的条目")
SENTENCE(NOT_A_TERM, "\"{word}\" is not a term; write whole numbers from 1 to {count}, such as \"a: 1 1 2\", and remarks after #",
         "“{word}”不是任期；请写 1 到 {count} 的整数，例如“a: 1 1 2”，并把说明写在 # 之后")
SENTENCE(TERM_ZERO, "terms begin at 1; if your log has a placeholder entry of term 0, leave it out",
         "任期从 1 开始；如果日志里有任期为 0 的占位条目，请去掉它")
SENTENCE(PAIRS,
         "it is not clear which number of an entry is its term; write only the terms, such as \"a: 1 1 2\", or label "
         "them, such as \"(term: 1, index: 2)\"",
         "看不出条目里哪个数是任期；请只写任期，例如“a: 1 1 2”，或加上标签，例如“(term: 1, index: 2)”")
SENTENCE(READINGS,
         "the text does not show which field of an entry is its term; choose a reading, or label the terms, such as \"t2\"",
         "看不出条目里哪个字段是任期；请选择一种读法，或给任期加上标签，例如“t2”")
SENTENCE(NO_FIELD, "field {count} is chosen as the term, but not every entry has a number without a label there; remove that choice",
         "第 {count} 个字段被选作任期，但并非每个条目在那里都有不带标签的数；请去掉这个选择")
SENTENCE(WRONG_FIELD, "choose the term's field once, as a number from 1 to {count}",
         "任期字段只能选择一次，且须是 1 到 {count} 的整数")
SENTENCE(UNCLOSED, "the bracket \"{word}\" has no partner; add it, or remove this one",
         "括号“{word}”没有配对；请补上另一半，或去掉它")
SENTENCE(UNKNOWN_WORD,
         "\"{word}\" is no log; if it is a remark, begin it with #, and if it is a server with an empty log, add \": -\"",
         "“{word}”不是日志；如果它是说明，请在开头加上 #；如果它是日志为空的节点，请在后面加上“: -”")
SENTENCE(NO_SERVER, "\"{word}\" seems to be no server; write only logs, or give this server another name",
         "“{word}”看起来不是节点；请只写日志，或给这个节点改名")
SENTENCE(OTHER_COLUMN,
         "it is not clear what the column \"{word}\" means; write one row of terms for each server, such as \"a: 1 1 2\"",
         "看不出“{word}”这一列的含义；请为每个节点写一行任期，例如“a: 1 1 2”")
SENTENCE(MAY_BE_INDEXES, "this row may be the indexes; if it is, begin it with \"index\", and otherwise with a server's name",
         "这一行可能是索引；如果是，请在开头加上“索引”，否则请加上节点的名称")
SENTENCE(MAY_BE_ID, "\"{word}\" may be the server's id, or a term; end each name with a colon",
         "“{word}”可能是节点的编号，也可能是任期；请在每个名称后加上冒号")
SENTENCE(NO_INDEX,
         "the number without a label does not count up by one, so it is no index, or the log has a gap; write only the terms, "
         "such as \"a: 1 1 2\"",
         "不带标签的数没有逐个加一，所以它不是索引，或者日志中间有空位；请只写任期，例如“a: 1 1 2”")
SENTENCE(MAY_CONTINUE, "this line may continue the one above; write each log on one line, after its name",
         "这一行可能接着上一行；请把每份日志写在一行里，前面加上名称")
SENTENCE(MAY_BE_NUMBERED,
         "the rows begin with 1, 2, 3, which may be their numbers; give each row a name, such as \"a: 1 1 2\"",
         "各行依次以 1、2、3 开头，这可能是编号；请给每一行加上名称，例如“a: 1 1 2”")
SENTENCE(STRAY_NUMBER,
         "it is not clear what \"{word}\" means for the log; write each log from the same index on, and put remarks after #",
         "看不出“{word}”对日志有什么含义；请让每份日志都从同一个索引写起，并把说明写在 # 之后")
SENTENCE(SHIFTED,
         "this may be entry {count}, or a later one, as its column suggests; fill in the missing terms, or remove the blanks",
         "这可能是条目 {count}，按它所在的列也可能是更靠后的条目；请补上缺少的任期，或去掉多余的空格")
SENTENCE(ROLE,
         "\"{word}\" may change whether this server leads now; write only \"(leader)\", or put the remark after #",
         "“{word}”可能影响这个节点现在是不是领导者；请只写“(领导者)”，或把说明写在 # 之后")
SENTENCE(LEADER_TERM, "give the leader's term once, such as \"a leads term 4: 1 1 2\"",
         "领导者的任期只能给出一次，例如“a (任期 4 的领导者): 1 1 2”")
SENTENCE(OTHER_FORM, "this may be an entry or a remark; write all entries in the same form, and put remarks after #",
         "这可能是条目，也可能是说明；请用同一种形式写所有条目，并把说明写在 # 之后")
SENTENCE(WHO_LEADS, "this may say which server leads; mark that server's row instead, such as \"a (leader): 1 1 2\"",
         "这可能是在说哪个节点是领导者；请改为在那个节点的行里标明，例如“a (领导者): 1 1 2”")
SENTENCE(SEVERAL, "this name may stand for several servers; write one row for each server",
         "这个名称可能代表多个节点；请为每个节点各写一行")
SENTENCE(MIXED, "this may be more than one log; separate all terms in the same way, without arrows, and write each log on its own line",
         "这可能不止一份日志；请用同一种方式分隔所有任期（不要用箭头），并把每份日志单独写一行")
SENTENCE(EMPTY_ROW, "this may be a server with an empty log; write - for it, or remove the separators",
         "这可能是一个日志为空的节点；请为它写上 -，或去掉多余的分隔符")
SENTENCE(ESCAPE, "this name has an escape, but the text is not valid JSON; write the characters themselves",
         "这个名称里有转义序列，但文本不是有效的 JSON；请直接写出字符")
SENTENCE(NOT_INDEXES, "the indexes of a table must be numbers that rise by one", "表格的索引必须是逐个加一的整数")
SENTENCE(OTHER_FIRST_INDEX, "this log begins at another index than the others; show all logs from the same index on",
         "这份日志的起始索引与其他日志不同；请让所有日志从同一个索引开始")
SENTENCE(CELLS, "this line needs one cell for each of the {count} servers in the head; write - for an empty cell, and remarks after #",
         "表头有 {count} 个节点，这一行要为每个节点写一格；空格子请写 -，说明请写在 # 之后")
SENTENCE(WRONG_SIZE, "give the cluster's size once, as a number from 1 to {count}",
         "集群大小只能给出一次，且须是 1 到 {count} 的整数")
SENTENCE(MAY_BE_SIZE, "\"{word}\" may be the cluster's size; write \"servers: {count}\", or give this server another name",
         "“{word}”可能是集群大小；请写成“servers: {count}”，或给这个节点改名")
SENTENCE(SIZE_TOO_SMALL, "there are {count} logs, so the cluster has at least {count} servers; correct its size",
         "这里有 {count} 份日志，集群至少有 {count} 个节点；请改正集群大小")
SENTENCE(HOLE, "this log has a gap before its end; a Raft log has no gaps",
         "这份日志中间有空位；Raft 的日志没有空位")
SENTENCE(TITLE_OR_ROW,
         "this line may be a title; if it is, begin it with #, and otherwise write it as \"a: 1 1 2\" or \"a: -\"",
         "这一行可能是标题；如果是，请在开头加上 #，否则请写成“a: 1 1 2”或“a: -”")
SENTENCE(NAME_TOO_LONG, "this server's name is longer than {count} bytes; shorten it",
         "这个节点的名称超过了 {count} 字节；请缩短它")
SENTENCE(NAME_TWICE, "two servers are called \"{word}\"; rename one, or end each name with a colon",
         "有两个节点都叫“{word}”；请给其中一个改名，或在每个名称后加上冒号")

/* What the check has assumed. */
SENTENCE(NOTE_DIGITS, "Each digit was read as the term of one entry.", "每一位数字都被读作一个条目的任期。")
SENTENCE(NOTE_FIELD, "Field {count} of each entry was read as its term.", "每个条目的第 {count} 个字段被读作它的任期。")
SENTENCE(NOTE_INDEX, "The number that counts up by one was read as the entry's index.", "逐个加一的那个数被读作条目的索引。")
SENTENCE(NOTE_LIKE_INDEXES, "The numbers of {set} were read as terms. If a row holds the indexes, begin it with \"index\".",
         "{set} 的数被读作任期。如果某一行是索引，请在开头加上“索引”。")
SENTENCE(NOTE_COMMANDS, "Only terms are compared. Entries with the same index and term must also have the same command.",
         "只比较任期。索引和任期都相同的条目，命令也必须相同。")
SENTENCE(NOTE_OTHER_VALUES, "Values beside the logs, such as a commit index, a current term or a time, were left out.",
         "日志以外的数值（例如提交索引、当前任期或时间）没有参与检查。")
SENTENCE(NOTE_LEADER, "{set} is taken as the leader of term {term}.", "{set} 被当作任期 {term} 的领导者。")
SENTENCE(NOTE_FILLED, "The text does not show {entries}. The check takes {them} as equal on all servers.",
         "文本没有给出{entries}。检查时假定{them}在所有节点上都相同。")
SENTENCE(NOTE_RENUMBERED, "Index {first} of the text is entry 1 in the answers.", "文本中的索引 {first} 在回答里是条目 1。")
SENTENCE(NOTE_WHOLE, "These logs are taken as the whole cluster. If it has more servers, add a line such as \"servers: 7\".",
         "这些日志被当作整个集群。如果还有别的节点，请加一行，例如“节点数: 7”。")
SENTENCE(NOTE_PART,
         "These are the logs of {count} of {servers} servers. Who can be elected, and which entries are safe, depends on "
         "the other logs too.",
         "这是 {servers} 个节点中 {count} 个的日志。谁能当选、哪些条目安全，还取决于其余的日志。")

/* Can Raft produce these logs? */
SENTENCE(POSSIBLE_IF_LARGER,
         "Raft can produce these logs in a cluster of {servers} or more servers. With only these {count}, some leader could "
         "not have got a majority: for example, in term {term} the log of {server} was less up to date than that of {set}.",
         "在 {servers} 个或更多节点的集群里，Raft 可以产生这些日志。如果只有这 {count} 个节点，总有某个领导者得不到多数票：例如在任期 {term}，{server} 的日志不如 {set} 的新。")
SENTENCE(LEADER_IF_LARGER,
         "Raft can produce these logs. To be elected with them, {server} needs a cluster of {servers} or more servers.",
         "Raft 可以产生这些日志。{server} 要凭这样的日志当选，集群至少要有 {servers} 个节点。")
SENTENCE(LEADER_LOSES,
         "Raft cannot produce these logs with {server} as the leader: its log is less up to date than that of {set}, so it gets "
         "{count} of {servers} votes, and needs {majority}.",
         "{server} 是领导者时，Raft 不可能产生这些日志：它的日志不如 {set} 的新，{servers} 票中只得 {count} 票，需要 {majority} 票。")
SENTENCE(LEADER_IS_AHEAD,
         "Raft cannot produce these logs, because terms never decrease: {server} leads term {other}, but its entry {last} has "
         "term {term}.",
         "Raft 不可能产生这些日志，因为任期从不减小：{server} 是任期 {other} 的领导者，可它的条目 {last} 属于任期 {term}。")
SENTENCE(LEADER_LACKS_OWN,
         "Raft cannot produce these logs, because a leader never deletes entries: only {server} can have written entry {last} "
         "of {peer} in term {term}, but it lacks that entry.",
         "Raft 不可能产生这些日志，因为领导者从不删除条目：{peer} 的条目 {last} 属于任期 {term}，只可能由 {server} 写入，可 {server} 却没有它。")
SENTENCE(PAIR_POSSIBLE, "{peer}: yes, this log can occur beside that of {server}.",
         "{peer}：可以，这份日志能与 {server} 的同时出现。")
SENTENCE(PAIR_IF_REPLACED, "{peer}: only if another leader has replaced {server}, because it has an entry of term {term}.",
         "{peer}：只有 {server} 已被别的领导者取代才可以，因为它有任期 {term} 的条目。")
SENTENCE(PAIR_IMPOSSIBLE, "{peer}: no. ", "{peer}：不可以。")
SENTENCE(ALL_EMPTY, "Raft can produce these logs: every cluster starts with empty logs.",
         "Raft 可以产生这些日志：每个集群开始时日志都是空的。")
SENTENCE(POSSIBLE, "Raft can produce these logs: the leader of each term could get the votes of a majority.",
         "Raft 可以产生这些日志：每个任期的领导者都能得到多数票。")
SENTENCE(POSSIBLE_WITH_EXTRA_LEADER,
         "Raft can produce these logs, with a leader that left no entry of its own: for example, {server} wins "
         "term {term}, replicates older entries, and crashes.",
         "Raft 可以产生这些日志，但需要一个没有留下自己条目的领导者：例如 {server} 赢得任期 {term}，复制了较早的条目，然后崩溃。")
SENTENCE(UNDECIDED,
         "The search gave up: these logs could arise only through entries that were later overwritten on every "
         "server, and it does not try such histories.",
         "搜索放弃了：这些日志只可能借助后来在所有节点上都被覆盖的条目产生，而搜索不尝试这样的历史。")
SENTENCE(TERM_DECREASES,
         "Raft cannot produce these logs, because terms never decrease: entry {last} of {server} has term "
         "{term}, but a server that has seen term {other} accepts no leader of term {term}.",
         "Raft 不可能产生这些日志，因为任期从不减小：{server} 的条目 {last} 属于任期 {term}，可是见过任期 {other} 的节点不会再接受任期 {term} 的领导者。")
SENTENCE(LOG_MATCHING,
         "Raft cannot produce these logs, because they break Log Matching: {server} and {peer} both have term "
         "{term} at entry {last}, so all their earlier entries must be equal, but entry {first} differs.",
         "Raft 不可能产生这些日志，因为它们违反了日志匹配特性（Log Matching）：{server} 和 {peer} 的条目 {last} 都属于任期 {term}，之前的条目就必须全都相同，可是条目 {first} 不同。")
SENTENCE(ELECTION_SAFETY,
         "Raft cannot produce these logs, because they break Election Safety: term {term} begins at entry "
         "{first} on {server} and at entry {last} on {peer}, so it would have had two leaders.",
         "Raft 不可能产生这些日志，因为它们违反了选举安全特性（Election Safety）：任期 {term} 在 {server} 上从条目 {first} 开始，在 {peer} 上却从条目 {last} 开始，那它就得有两个领导者。")
SENTENCE(LEADER_COMPLETENESS,
         "Raft cannot produce these logs, because they break the voting rule behind Leader Completeness: some "
         "leader could not have got a majority. For example, in term {term} the log of {server} was less "
         "up to date than that of {set}.",
         "Raft 不可能产生这些日志，因为它们违反了保证领导者完整性（Leader Completeness）的投票规则：总有某个领导者得不到多数票。例如在任期 {term}，{server} 的日志不如 {set} 的新。")

/* Who can be elected? */
SENTENCE(WINS_ALONE, "{server} can be elected: it is the only server.", "{server} 可以当选：它是唯一的节点。")
SENTENCE(WINS,
         "{server} can be elected by {set}, whose logs are no more up to date than its own: {count} of {servers} "
         "votes, and it needs {majority}.",
         "{server} 可以当选：{set} 的日志都不比它的新，会投票给它，{servers} 票中得 {count} 票，需要 {majority} 票。")
SENTENCE(LOSES,
         "{server} cannot be elected: its log is less up to date than that of {set} (the last term decides, "
         "then the length), so it gets {count} of {servers} votes, and needs {majority}.",
         "{server} 无法当选：它的日志不如 {set} 的新（先比最后的任期，再比长度），{servers} 票中只得 {count} 票，需要 {majority} 票。")

/* Which entries can be overwritten? */
SENTENCE(NONE_SAFE, "No entry is safe: for each one, a server that lacks it can still be elected.",
         "没有哪个条目是安全的：对每个条目来说，缺少它的节点都仍有可能当选。")
SENTENCE(NO_ENTRIES, "There are no entries yet.", "还没有任何条目。")
SENTENCE(SAFE, "No leader can ever overwrite {entries} of {set}: every server that can win has {them}.",
         "{set} 的{entries} 永远不会被覆盖：每个可能当选的节点都有{them}。")
SENTENCE(UNSAFE,
         "A leader can still overwrite {entries} (term {term}) of {set}: {server} lacks {them}, and can be "
         "elected.",
         "{set} 的{entries}（任期 {term}）仍可能被覆盖：{server} 没有{them}，却可以当选。")
SENTENCE(UNSAFE_ON_MAJORITY,
         "A leader can still overwrite {entries} (term {term}) of {set}, although they are a majority: {server} "
         "lacks {them}, and can be elected, as in Figure 8.",
         "{set} 的{entries}（任期 {term}）虽然在多数节点上，仍可能被覆盖：{server} 没有{them}，却可以当选，正如图 8。")
SENTENCE(UNSAFE_LATER,
         "A leader can still overwrite {entries} (term {term}) of {set}: {server} lacks {them}, and can be "
         "elected after other leaders have replaced the newer logs with older entries.",
         "{set} 的{entries}（任期 {term}）仍可能被覆盖：{server} 没有{them}，等别的领导者用较早的条目替换了那些更新的日志，它就可以当选。")

/* How does a leader repair its followers? */
SENTENCE(REPAIRS,
         "If {server} is elected in term {term}, it appends an empty entry {last}, keeps all its entries, and "
         "makes each other log a copy of its own.",
         "如果 {server} 在任期 {term} 当选，它会追加空条目 {last}，保留自己的全部条目，并把其他每份日志都改成自己日志的副本。")
SENTENCE(FOLLOWER_EQUAL, "{peer} has the same log as {server}.", "{peer} 的日志与 {server} 的相同。")
SENTENCE(FOLLOWER_MISSES, "{peer} is missing {entries} of {server}.",
         "{peer} 缺少 {server} 的{entries}。")
SENTENCE(FOLLOWER_EXTRA, "{peer} has extra entries: it must delete its {entries}, which {server} lacks.",
         "{peer} 有多余的条目：它必须删除 {server} 所没有的{entries}。")
SENTENCE(FOLLOWER_BOTH,
         "{peer} is missing entries and has extra ones: it must delete its log from entry {first} on, and take "
         "{entries} of {server}.",
         "{peer} 既缺少条目，又有多余的条目：它必须删除从条目 {first} 起的日志，再接收 {server} 的{entries}。")
SENTENCE(REJECTS_SHORT,
         "{server} asks whether entry {last} has term {term}; {peer} rejects, because it has no entry {last}.",
         "{server} 询问条目 {last} 是否属于任期 {term}；{peer} 拒绝，因为它没有条目 {last}。")
SENTENCE(REJECTS_TERM,
         "{server} asks whether entry {last} has term {term}; {peer} rejects, because it has term {other} there.",
         "{server} 询问条目 {last} 是否属于任期 {term}；{peer} 拒绝，因为它那里是任期 {other}。")
SENTENCE(CONFIRMS, "{server} asks whether entry {last} has term {term}; {peer} confirms it.",
         "{server} 询问条目 {last} 是否属于任期 {term}；{peer} 确认。")
SENTENCE(TAKES, "{server} sends {entries}; {peer} appends {them}.", "{server} 发送{entries}；{peer} 追加{them}。")
SENTENCE(REPLACES, "{server} sends {entries}; {peer} deletes its log from entry {other} on, and appends {them}.",
         "{server} 发送{entries}；{peer} 删除从条目 {other} 起的日志，再追加{them}。")

/* Histories. */
SENTENCE(TITLE_ORIGIN, "How these logs can come about", "这些日志是怎样产生的")
SENTENCE(TITLE_ELECTION, "{server} asks for votes", "{server} 请求投票")
SENTENCE(TITLE_OVERWRITE, "How entry {last} of {server} can be overwritten", "{server} 的条目 {last} 怎样被覆盖")
SENTENCE(TITLE_SURVIVE, "Why entry {last} of {server} is safe", "为什么 {server} 的条目 {last} 是安全的")
SENTENCE(TITLE_REPAIR, "{server} repairs the other logs", "{server} 修复其他日志")
SENTENCE(TITLE_START, "Your own logs", "你自己的日志")
SENTENCE(BEGIN_EMPTY, "All logs are empty. A leader needs {majority} of {servers} votes.",
         "所有日志都是空的。领导者需要 {servers} 票中的 {majority} 票。")
SENTENCE(BEGIN,
         "The servers start with these logs, and do not know what is committed. A leader needs {majority} of "
         "{servers} votes.",
         "各节点从这些日志开始，还不知道哪些条目已提交。领导者需要 {servers} 票中的 {majority} 票。")
SENTENCE(WATCH_ENTRY, "Watch entry {last}, of term {term}, on {set}.", "请留意 {set} 上任期 {term} 的条目 {last}。")
SENTENCE(TERMS_PASS, "No leader is elected until term {term}; this story skips those elections.",
         "任期 {term} 之前没有选出领导者；这个故事跳过那些选举。")
SENTENCE(ELECTED, "Term {term}: {server} is elected by {set}, and appends {entries}.",
         "任期 {term}：{server} 得到 {set} 的选票当选，并追加{entries}。")
SENTENCE(ELECTED_SLOW,
         "Term {term}: {server} is elected by {set}. Its own entry {last} does not reach its disk.",
         "任期 {term}：{server} 得到 {set} 的选票当选。它自己的条目 {last} 没来得及写入磁盘。")
SENTENCE(REPLICATES, "{server} replicates its log to {set}, up to entry {last}.",
         "{server} 把截至条目 {last} 的日志复制给 {set}。")
SENTENCE(CRASHES, "{server} crashes and restarts; its messages in flight are lost.",
         "{server} 崩溃后重启；它发出而未到达的消息都丢失了。")
SENTENCE(REACHED, "The servers now have exactly the given logs.", "现在各节点的日志正好与给定的相同。")
SENTENCE(OVERWRITTEN,
         "{server} makes all logs copies of its own. Entry {last} of term {term} is gone, so no leader was "
         "allowed to commit it.",
         "{server} 把所有日志都改成自己日志的副本。任期 {term} 的条目 {last} 不见了，可见此前任何领导者都不能提交它。")
SENTENCE(SURVIVED,
         "{server} makes all logs copies of its own, and entry {last} stays. Every server that can win has it.",
         "{server} 把所有日志都改成自己日志的副本，条目 {last} 留了下来。每个可能当选的节点都有它。")
SENTENCE(REPAIRED, "{peer} now has the log of {server}, which deleted none of its own entries.",
         "{peer} 现在有了与 {server} 相同的日志；{server} 自己的条目一个也没删。")

/* Parts of the sentences above. */
SENTENCE(ENTRY, "entry ", "条目 ")
SENTENCE(ENTRIES, "entries ", "条目 ")
SENTENCE(TO, " to ", " 至 ")
SENTENCE(IT, "it", "它")
SENTENCE(THEM, "them", "它们")
SENTENCE(COMMA, ", ", "、")
SENTENCE(AND, " and ", " 和 ")
