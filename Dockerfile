# The image: one static program and its licences. No shell, no package manager, no root.
#
#   docker build -t keystone:VERSION .                       builds the program too
#   docker build --target prebuilt -t keystone:VERSION .     takes bin/keystone, and needs no registry
#
# The API needs KEYSTONE_TLS_CERT and KEYSTONE_TLS_KEY, or KEYSTONE_HTTP_INSECURE=true behind a proxy that terminates TLS.

FROM scratch AS base
LABEL org.opencontainers.image.title=Keystone org.opencontainers.image.licenses=MIT
# Without a shell, folders can only be copied. A new volume takes over their owner.
COPY --chown=65532:65532 deploy/compose/data /data
# Backups are verified in /tmp, also under --user. Without BuildKit, only an archive can set a mode. This one has the empty folder:
#   tar -cf deploy/compose/tmp.tar -b 1 -C / --no-recursion --mode 1777 --mtime @0 tmp
ADD deploy/compose/tmp.tar /
ENV KEYSTONE_DATA=/data KEYSTONE_HTTP=:8000 LOG_FORMAT=json
# For a new cluster. A running one keeps its setting.
ENV KEYSTONE_REGISTRATION=off
USER 65532:65532
VOLUME /data /tmp
EXPOSE 8000/tcp 7400/tcp 7400/udp
HEALTHCHECK --interval=5s --timeout=3s --start-period=60s --retries=3 CMD ["/keystone", "health"]
ENTRYPOINT ["/keystone"]
CMD ["serve"]

FROM base AS prebuilt
ARG PROGRAM=""
# The files keep their modes, which may admit only the owner.
COPY --chown=65532:65532 *LICENSE* /licenses/
# Without BuildKit, Docker runs this stage in every build, so it must pass without a program. LICENSE keeps each COPY from being empty.
COPY --chown=65532:65532 LICENSE bi[n]/keystone /
COPY --chown=65532:65532 ${PROGRAM:-LICENSE} /${PROGRAM:+keystone}

FROM docker.io/library/golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION=""
RUN make build && deploy/licenses.sh > THIRD-PARTY-LICENSES

FROM base
COPY --from=build /src/*LICENSE* /licenses/
COPY --from=build /src/bin/keystone /keystone
