// strings-live.js - the words of what only the page of a running cluster has: its vitals, the last hour, and what it
// says when its node says nothing.

export const en = {
  'badge.silent': 'NO NEWS',
  'badge.silent.why': 'The node that serves this page keeps its connection, but sends nothing: it hangs, or the network to it has failed.',
  'badge.waking': 'ASKING',
  'badge.waking.why': 'The page was hidden, and asks its node again.',

  'live.silent': 'no news from {0} for {1}',
  'live.waking': 'asking {0} again: this was so at {1}',
  'live.elsewhere': 'See the cluster from',

  'live.title': 'Vitals',
  'live.writes': 'Writes',
  'live.reads': 'Reads',
  'live.rate': '{0}/s',
  'live.slowest': 'On the node where they take longest: {0}',
  'live.nodes': 'Nodes: how far they lag, and what they use of their limits',
  'live.node': 'Node',
  'live.lag': 'Lag',
  'live.memory': 'Memory',
  'live.log': 'Log',
  'live.of': 'of {0}',
  'live.up': 'up {0}',
  'live.drained': 'takes no clients',
  'live.zone': 'zone {0}',
  'live.preferred': 'preferred leader',
  'live.down': 'no answer: {0}',

  'live.quiet': 'Nothing new for {0}. Last, at {1}: {2}',
  'live.hour': 'The last hour, as the nodes kept it. A dashed line: a leader was elected.',
  'live.time.writes': 'Writes, p99',
  'live.time.reads': 'Reads, p99',
  'live.sync': 'Disk sync of {0}',
};

export const zh = {
  'badge.silent': '没有消息',
  'badge.silent.why': '提供此页面的节点保持着连接，却什么也不说：它卡住了，或通往它的路断了。',
  'badge.waking': '正在询问',
  'badge.waking.why': '页面曾被隐藏，正在重新询问节点。',

  'live.silent': '{1}没有 {0} 的消息',
  'live.waking': '正在重新询问 {0}：这是 {1} 的状态',
  'live.elsewhere': '从其他节点查看集群：',

  'live.title': '概况',
  'live.writes': '写入',
  'live.reads': '读取',
  'live.rate': '{0}/秒',
  'live.slowest': '耗时最长的节点：{0}',
  'live.nodes': '节点：落后多少，以及用去限额的多少',
  'live.node': '节点',
  'live.lag': '落后',
  'live.memory': '内存',
  'live.log': '日志',
  'live.of': '/ {0}',
  'live.up': '已运行 {0}',
  'live.drained': '不接受客户端',
  'live.zone': '可用区 {0}',
  'live.preferred': '首选领导者',
  'live.down': '没有应答：{0}',

  'live.quiet': '{0}没有新事件。最近一次，{1}：{2}',
  'live.hour': '最近一小时，由各节点保存。虚线：选出了领导者。',
  'live.time.writes': '写入 p99',
  'live.time.reads': '读取 p99',
  'live.sync': '{0} 的磁盘同步',
};
