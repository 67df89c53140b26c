# An image with the command `smalti`, made of a clone of this repository:
#
#   docker build -t smalti -f apps/node-cluster/deploy/Dockerfile .

FROM node:26-bookworm-slim AS build
WORKDIR /smalti
COPY . .
# What the root package.json names, in the versions of the lock file; then one package of all that the command consists of.
RUN npx --yes pnpm@12 install --filter '{.}' --frozen-lockfile --ignore-scripts \
 && node tooling/repo-scripts/src/one-package.js \
 && rm -r node_modules \
 && npx --yes pnpm@12 install --filter '{.}' --frozen-lockfile --ignore-scripts --prod \
 && mkdir /app \
 && mv package.json dist node_modules apps/node-cluster/deploy/health.mjs /app

# Nothing of Node.js but its program, which needs libatomic: no package manager, no headers.
FROM debian:bookworm-slim
RUN apt-get update \
 && apt-get install --yes --no-install-recommends libatomic1 tini \
 && apt-get clean \
 && rm -r /var/lib/apt/lists/*
COPY --from=build /usr/local/bin/node /usr/local/bin/
COPY --from=build /app /usr/local/lib/smalti
# The link in /node_modules lets a config module import `smalti`, wherever it is mounted.
RUN ln -s ../lib/smalti/dist/smalti/bin/smalti.js /usr/local/bin/smalti \
 && mkdir /node_modules \
 && ln -s /usr/local/lib/smalti /node_modules/smalti \
 && groupadd --gid 1000 smalti \
 && useradd --uid 1000 --gid smalti --home-dir /data --shell /usr/sbin/nologin smalti \
 && install --directory --owner smalti --group smalti --mode 700 /data
ENV NODE_ENV=production NODE_OPTIONS=--max-semi-space-size=16
# By its number, so that Kubernetes can see that it is not root.
USER 1000:1000
WORKDIR /data
VOLUME /data
EXPOSE 7001 8001 9001
HEALTHCHECK --interval=15s --timeout=5s --start-period=30s CMD ["node", "/usr/local/lib/smalti/health.mjs"]
# Process 1 loses a signal for which it has no handler yet, so an init takes that place. With -s, it also works below another init.
ENTRYPOINT ["tini", "-s", "--", "smalti"]
CMD ["--help"]
