# The program and your integration. Build from the project's root, where `syncline init mine` has written the integration:
#   docker build -f deploy/Dockerfile --build-arg INTEGRATION=mine -t syncline .
# Without INTEGRATION the image gets config/, which has no integration unless you have put one there. Then mount yours over it.
FROM rust:1.100-slim-bookworm AS build
# For librdkafka, the client for Kafka; and for the loads of scripts/tune.
RUN apt-get update && apt-get install -y --no-install-recommends g++ make pkg-config python3 libssl-dev zlib1g-dev redis-server && rm -rf /var/lib/apt/lists/*
WORKDIR /src
COPY . .
# A profile-guided build (scripts/tune) builds everything twice. TUNE=0 makes a plain one, which needs more CPU when it runs.
ARG TUNE=1
# For `syncline --version`: --build-arg SYNCLINE_COMMIT=$(git rev-parse HEAD)
ARG SYNCLINE_COMMIT
RUN if [ "${TUNE:-0}" != 0 ]; then \
        rustup component add llvm-tools && FEATURES=syncline/kafka scripts/tune && cp target/tuned/*/production/syncline target/built; \
    else \
        cargo build --profile production --locked --features kafka --bin syncline && cp target/production/syncline target/built; \
    fi
# Debug information is most of the file. The names of functions stay, for backtraces.
RUN strip --strip-debug target/built

FROM debian:bookworm-slim
# The systems that are called show certificates of public authorities. The libraries are for librdkafka.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates libssl3 zlib1g && rm -rf /var/lib/apt/lists/*
RUN useradd --uid 10001 --no-create-home syncline && install -d -o syncline -m 700 /var/lib/syncline
COPY --from=build /src/target/built /usr/local/bin/syncline
ARG INTEGRATION=config
COPY ${INTEGRATION} /etc/syncline/integration
USER 10001
ENV SYNCLINE_NODE__DATA_DIR=/var/lib/syncline SYNCLINE_NODE__CONFIG_DIR=/etc/syncline/integration SYNCLINE_LOG__FORMAT=json
VOLUME /var/lib/syncline
EXPOSE 7171 7946/tcp 7946/udp
ENTRYPOINT ["syncline"]
CMD ["run"]
