# The image of one node of the seat service. Build it in a clone of this repository:
#
#   docker build -t seats -f apps/seats/Dockerfile .

# Two stages turn the example into an ordinary npm project. Your own project needs only the last stage, without `--from=project`.
FROM node:26-bookworm-slim AS build
WORKDIR /smalti
COPY . .
RUN npx --yes pnpm@12 install --filter '{.}' --frozen-lockfile --ignore-scripts \
 && mkdir /project \
 && npm pack --pack-destination /project
WORKDIR /project
RUN cp -r /smalti/apps/seats/src . \
 && echo '{ "type": "module" }' > package.json \
 && npm install --package-lock-only ./smalti-*.tgz "zod@$(sed -n 's/^  zod: //p' /smalti/pnpm-workspace.yaml)"

FROM scratch AS project
COPY --from=build /project /

FROM node:26-bookworm-slim
RUN apt-get update && apt-get install --yes --no-install-recommends tini && rm -r /var/lib/apt/lists/*
RUN install --directory --owner 1000 --group 1000 --mode 700 /data
WORKDIR /app
COPY --from=project package.json package-lock.json smalti-*.tgz ./
RUN npm ci --omit=dev --ignore-scripts
COPY --from=project src src
ENV NODE_ENV=production PATH=/app/node_modules/.bin:$PATH
USER 1000:1000
VOLUME /data
ENTRYPOINT ["tini", "-s", "--", "smalti", "node", "--config", "src/config.ts", "--data", "/data"]
