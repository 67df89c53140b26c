# Three nodes on this machine, from nothing:
#
#   docker compose -f apps/node-cluster/deploy/compose.yaml up --build --wait
#   export REDISCLI_AUTH=$(docker compose -f apps/node-cluster/deploy/compose.yaml exec n1 cat /key/password)
#   redis-cli -p 7001 set a 1
#
# The dashboard is at http://127.0.0.1:8001/, for the user `default` with that password. This prints the token for changes:
#
#   docker compose -f apps/node-cluster/deploy/compose.yaml exec n1 cat /key/admin.token
#
# For backups, or a password of your own, set the variables under `environment` in the file `.env` beside this one, as in
#
#   SMALTI_PASSWORD=...
#   SMALTI_ARCHIVE=s3://backups/orders?region=eu-west-1
#   AWS_ACCESS_KEY_ID=...
#   AWS_SECRET_ACCESS_KEY=...
name: smalti

x-node: &node
  image: smalti
  pull_policy: never # the service `key` builds it
  depends_on:
    key: { condition: service_completed_successfully }
  # The same for all: a node is called as its host.
  entrypoint:
    - tini
    - -s
    - --
    - sh
    - -c
    - >-
      export SMALTI_PASSWORD="$${SMALTI_PASSWORD:-$$(cat /key/password)}";
      exec smalti node --id="$$HOSTNAME" --peers=n1=n1:9001,n2=n2:9001,n3=n3:9001
      --listen=0.0.0.0:9001 --resp=0.0.0.0:7001 --http=0.0.0.0:8001
      --data=/data --key-file=/key/group.key --admin-token-file=/key/admin.token
  # These come from the shell or from `.env`, and stay unset otherwise.
  environment:
    - SMALTI_PASSWORD
    - SMALTI_ARCHIVE
    - SMALTI_CONFIRM_EMPTY_START
    - AWS_ACCESS_KEY_ID
    - AWS_SECRET_ACCESS_KEY
    - AWS_SESSION_TOKEN
    - AWS_REGION
    - AWS_ENDPOINT_URL_S3
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  tmpfs: [/tmp] # for `smalti backup -`
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  # Generates the group key, the admin token and the password once.
  key:
    image: smalti
    # Only this service builds the image: parallel builds of one tag conflict.
    build:
      context: ../../..
      dockerfile: apps/node-cluster/deploy/Dockerfile
    pull_policy: build
    user: root
    entrypoint:
      - sh
      - -ec
      - |
        cd /key
        for file in group.key admin.token password; do
          test -s $$file || head -c 32 /dev/urandom | base64 -w 0 > $$file
        done
        chown 1000:1000 . *
        chmod 400 *
    volumes: ["key:/key"]
  n1:
    <<: *node
    hostname: n1
    ports: ["127.0.0.1:7001:7001", "127.0.0.1:8001:8001"]
    volumes: ["n1:/data", "key:/key:ro"]
  n2:
    <<: *node
    hostname: n2
    ports: ["127.0.0.1:7002:7001", "127.0.0.1:8002:8001"]
    volumes: ["n2:/data", "key:/key:ro"]
  n3:
    <<: *node
    hostname: n3
    ports: ["127.0.0.1:7003:7001", "127.0.0.1:8003:8001"]
    volumes: ["n3:/data", "key:/key:ro"]

volumes:
  key:
  n1:
  n2:
  n3:
