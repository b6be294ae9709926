# Four nodes on one machine, for trying things. They share a volume, so each can read the others' keys.
#
#   docker compose up --detach
#   docker compose exec r0 cat r0/door/app.token    # for the door at http://127.0.0.1:8600
x-container: &container
  build: {context: ., dockerfile: Containerfile}
  volumes: ["network:/var/lib/witan"]
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  restart: on-failure
  depends_on: {found: {condition: service_completed_successfully}}

services:
  # Creates the keys, the settings and the genesis, unless the volume has them.
  found:
    <<: *container
    entrypoint: [sh, -ec]
    command:
      - |
        [ ! -e genesis ] || exit 0
        umask 077
        for node in r0 r1 r2 r3; do
          mkdir -p $$node/door
          witan keygen --out $$node/key
          witan keygen --out $$node/door/app.key
          od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >$$node/door/app.token
          witan node init --data $$node/data
          printf '%s\n' 'genesis ../genesis' 'key key' 'data data' 'door door' "listen $$node:7600" "http $$node:8600" \
            'peers 0=r0:7600,1=r1:7600,2=r2:7600,3=r3:7600' >$$node/config
        done
        witan keygen --out admin.key
        witan network create --keys r0/key,r1/key,r2/key,r3/key --administrators admin.key --out genesis
  r0: {<<: *node, command: node run --config r0/config, ports: ["127.0.0.1:8600:8600"]}
  r1: {<<: *node, command: node run --config r1/config, ports: ["127.0.0.1:8601:8600"]}
  r2: {<<: *node, command: node run --config r2/config, ports: ["127.0.0.1:8602:8600"]}
  r3: {<<: *node, command: node run --config r3/config, ports: ["127.0.0.1:8603:8600"]}

volumes:
  network:
