apiVersion: v2
name: fairlead
description: A Redis-compatible server that replicates its data with Raft
type: application
version: 0.12.0
appVersion: "0.12.0"
# The sleep action of a preStop hook is on by default since 1.30. The image has no program that could sleep.
kubeVersion: ">=1.30.0-0"
keywords: [redis, raft, database]
