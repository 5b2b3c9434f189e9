# A Fairlead cluster of three or five nodes on one machine. docs/server/compose.md says how to create its secrets and start it.
#
# The containers and the volumes are named after this file's directory, or after COMPOSE_PROJECT_NAME. In 0.4.0, that name was always
# fairlead: if your cluster is that old, add COMPOSE_PROJECT_NAME=fairlead to .env before you start it with this file.
#
# Settings, for a file .env beside this one:
#   IMAGE             the image that you built from the Containerfile
#   PULL_POLICY       missing, if IMAGE is in your registry
#   PUBLISH           the host's address for the Redis ports; with any other than 127.0.0.1, set TLS_CLIENTS=required; IPv6 as [::1]
#   PUBLISH_WEB       the host's address for the web ports, where /metrics and /status.json need no password
#   TLS_CLIENTS       optional or required; off would fail the health check
#   MAXMEMORY         the limit for the data of each node; 15% by default, because the nodes share the machine
#   CREATE_CLUSTER    auto, for the first start of a new cluster
#   MEMBERS           all nodes; with COMPOSE_PROFILES=five, list five
#   BACKUP_MAX_AGE    the cluster warns if its last backup is older; with a unit, as in 26h
#   REMOVE_CLUSTER    the id of a former cluster, whose backups are to be removed; it is in their names

x-container: &container
  image: ${IMAGE:-localhost/fairlead}
  pull_policy: ${PULL_POLICY:-never}
  user: "65532:65532"
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  command:
    - serve
    - --members
    - ${MEMBERS:-fairlead-1=fairlead-1:7601,fairlead-2=fairlead-2:7601,fairlead-3=fairlead-3:7601}
  # This also brings a node back after a disk error: it exits when the disk works again.
  restart: unless-stopped
  # On SIGTERM, a node transfers its leadership and answers its clients' pending commands.
  stop_signal: SIGTERM
  stop_grace_period: 60s
  healthcheck:
    # DBSIZE is a linearizable read: it succeeds only on a member that reaches a leader and has caught up.
    test: [CMD, /bin/fairlead, cli, --to, node, --timeout, "3", DBSIZE]
    interval: 5s
    timeout: 5s
    retries: 3
    start_period: 5m
  ulimits:
    nofile: {soft: 16384, hard: 16384}
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "3"}

# Commands in a node's container read these variables too, and so need no options.
x-settings: &settings
  FAIRLEAD_PEER: 0.0.0.0:7601
  FAIRLEAD_PASSWORD_FILE: /run/secrets/password
  FAIRLEAD_TLS_CA: /run/secrets/ca.crt
  FAIRLEAD_TLS_CERT: /run/secrets/node.crt
  FAIRLEAD_TLS_KEY: /run/secrets/node.key
  FAIRLEAD_TLS_CLIENTS: ${TLS_CLIENTS:-optional}
  # Under a wrong project name the volumes are empty. The nodes must then wait, and not serve an empty database.
  FAIRLEAD_CREATE_CLUSTER: ${CREATE_CLUSTER:-never}
  # The nodes share the machine's memory, and each holds all data.
  FAIRLEAD_MAXMEMORY: ${MAXMEMORY:-15%}
  # `backup verify -` keeps a temporary copy, and the root file system is read-only.
  TMPDIR: /data

# Each node has the same port numbers in its container as on the host, so the ports that it announces are right in both.
services:
  fairlead-1:
    <<: *node
    environment:
      <<: *settings
      FAIRLEAD_NAME: fairlead-1
      FAIRLEAD_ADVERTISE: fairlead-1
      FAIRLEAD_LISTEN: 0.0.0.0:7600
      FAIRLEAD_WEB: 0.0.0.0:7602
      FAIRLEAD_NODE: 127.0.0.1:7600
    ports: ["${PUBLISH:-127.0.0.1}:7600:7600", "${PUBLISH_WEB:-127.0.0.1}:7602:7602"]
    volumes: ["data-1:/data"]
    secrets: [password, ca.crt, {source: crt-1, target: node.crt}, {source: key-1, target: node.key}]

  fairlead-2:
    <<: *node
    environment:
      <<: *settings
      FAIRLEAD_NAME: fairlead-2
      FAIRLEAD_ADVERTISE: fairlead-2
      FAIRLEAD_LISTEN: 0.0.0.0:7610
      FAIRLEAD_WEB: 0.0.0.0:7612
      FAIRLEAD_NODE: 127.0.0.1:7610
    ports: ["${PUBLISH:-127.0.0.1}:7610:7610", "${PUBLISH_WEB:-127.0.0.1}:7612:7612"]
    volumes: ["data-2:/data"]
    secrets: [password, ca.crt, {source: crt-2, target: node.crt}, {source: key-2, target: node.key}]

  fairlead-3:
    <<: *node
    environment:
      <<: *settings
      FAIRLEAD_NAME: fairlead-3
      FAIRLEAD_ADVERTISE: fairlead-3
      FAIRLEAD_LISTEN: 0.0.0.0:7620
      FAIRLEAD_WEB: 0.0.0.0:7622
      FAIRLEAD_NODE: 127.0.0.1:7620
    ports: ["${PUBLISH:-127.0.0.1}:7620:7620", "${PUBLISH_WEB:-127.0.0.1}:7622:7622"]
    volumes: ["data-3:/data"]
    secrets: [password, ca.crt, {source: crt-3, target: node.crt}, {source: key-3, target: node.key}]

  fairlead-4:
    <<: *node
    profiles: [five]
    environment:
      <<: *settings
      FAIRLEAD_NAME: fairlead-4
      FAIRLEAD_ADVERTISE: fairlead-4
      FAIRLEAD_LISTEN: 0.0.0.0:7630
      FAIRLEAD_WEB: 0.0.0.0:7632
      FAIRLEAD_NODE: 127.0.0.1:7630
    ports: ["${PUBLISH:-127.0.0.1}:7630:7630", "${PUBLISH_WEB:-127.0.0.1}:7632:7632"]
    volumes: ["data-4:/data"]
    secrets: [password, ca.crt, {source: crt-4, target: node.crt}, {source: key-4, target: node.key}]

  fairlead-5:
    <<: *node
    profiles: [five]
    environment:
      <<: *settings
      FAIRLEAD_NAME: fairlead-5
      FAIRLEAD_ADVERTISE: fairlead-5
      FAIRLEAD_LISTEN: 0.0.0.0:7640
      FAIRLEAD_WEB: 0.0.0.0:7642
      FAIRLEAD_NODE: 127.0.0.1:7640
    ports: ["${PUBLISH:-127.0.0.1}:7640:7640", "${PUBLISH_WEB:-127.0.0.1}:7642:7642"]
    volumes: ["data-5:/data"]
    secrets: [password, ca.crt, {source: crt-5, target: node.crt}, {source: key-5, target: node.key}]

  # Creates the CA and the certificates in ./secrets, and keeps those that exist. For `docker compose run`.
  certificates:
    <<: *container
    profiles: [tools]
    network_mode: none
    command:
      - tls
      - init
      - --dir=/secrets
      - fairlead-1=fairlead-1,localhost,127.0.0.1
      - fairlead-2=fairlead-2,localhost,127.0.0.1
      - fairlead-3=fairlead-3,localhost,127.0.0.1
      - fairlead-4=fairlead-4,localhost,127.0.0.1
      - fairlead-5=fairlead-5,localhost,127.0.0.1
    volumes:
      - {type: bind, source: ./secrets, target: /secrets, bind: {create_host_path: false}}

  # Saves a backup in ./backups, and keeps the newest seven. For `docker compose run`.
  backup:
    <<: *container
    profiles: [tools]
    command: >-
      backup save --into /backups --keep 7 --compress --max-age ${BACKUP_MAX_AGE:-26h}
      ${REMOVE_CLUSTER:+--remove-cluster} ${REMOVE_CLUSTER:-}
    environment:
      TMPDIR: /backups
      FAIRLEAD_NODE: fairlead-1:7600,fairlead-2:7610,fairlead-3:7620
      FAIRLEAD_PASSWORD_FILE: /run/secrets/password
      FAIRLEAD_TLS_CA: /run/secrets/ca.crt
    secrets: [password, ca.crt]
    volumes:
      - {type: bind, source: ./backups, target: /backups, bind: {create_host_path: false}}

volumes:
  data-1:
  data-2:
  data-3:
  data-4:
  data-5:

# Compose mounts each of these files with the owner and the mode that it has on the host. So the files must be readable for
# everybody, and their directory for you alone.
secrets:
  password: {file: ./secrets/password}
  ca.crt: {file: ./secrets/ca.crt}
  crt-1: {file: ./secrets/fairlead-1.crt}
  key-1: {file: ./secrets/fairlead-1.key}
  crt-2: {file: ./secrets/fairlead-2.crt}
  key-2: {file: ./secrets/fairlead-2.key}
  crt-3: {file: ./secrets/fairlead-3.crt}
  key-3: {file: ./secrets/fairlead-3.key}
  crt-4: {file: ./secrets/fairlead-4.crt}
  key-4: {file: ./secrets/fairlead-4.key}
  crt-5: {file: ./secrets/fairlead-5.crt}
  key-5: {file: ./secrets/fairlead-5.key}
