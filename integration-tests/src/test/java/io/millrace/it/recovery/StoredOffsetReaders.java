package io.millrace.it.recovery;

import static io.millrace.it.recovery.Records.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.millrace.it.cluster.Credentials;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.Program;
import io.millrace.it.thirdparty.CommandLines;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.ReadRequest;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import io.millrace.v1.SubscribeResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Reads the topic "orders" of a secured cluster as programs do that have stored only an offset. */
record StoredOffsetReaders(ForkedCluster cluster, Path home) {
    List<String> subscribe(long offset) {
        return values(stub -> stub.subscribe(from(offset).setStopAtEnd(true).build()));
    }

    List<String> read(long offset) {
        return values(stub -> stub.read(ReadRequest.newBuilder()
                .setBase(from(offset).setStopAtEnd(true))
                .build()));
    }

    private static SubscribeRequest.Builder from(long offset) {
        return SubscribeRequest.newBuilder()
                .setTopic("orders")
                .setFrom(StartPoint.newBuilder().setOffset(offset));
    }

    private List<String> values(Function<FetchServiceGrpc.FetchServiceBlockingStub, Iterator<SubscribeResponse>> call) {
        ManagedChannel channel = cluster.credentials().grpcChannel(cluster.bootstrap(1));
        try {
            List<String> values = new ArrayList<>();
            call.apply(FetchServiceGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .forEachRemaining(response -> response.getRecordsList()
                            .forEach(one -> values.add(one.getValue().toStringUtf8())));
            return values;
        } finally {
            channel.shutdownNow();
        }
    }

    /** Returns only the records that begin with "new-". */
    List<String> kcat(long offset) throws IOException {
        Path login = Files.write(
                home.resolve("kcat.conf"),
                List.of(
                        "security.protocol=SASL_SSL",
                        "ssl.ca.location="
                                + cluster.credentials().kafkaProperties().get("ssl.truststore.location"),
                        "sasl.mechanism=PLAIN",
                        "sasl.username=" + Credentials.USER,
                        "sasl.password=" + cluster.credentials().token()));
        List<String> command = new ArrayList<>(CommandLines.kcat(
                cluster.kafkaBootstrap().split(",", -1)[0], "-C -E -e -q -m 60 -t orders -p 0 -o " + offset));
        command.addAll(List.of("-F", login.toString()));
        try (Program kcat = Program.start(home, Map.of(), command)) {
            assertThat(kcat.awaitEnd(PATIENCE)).as(kcat.output()).isZero();
            return kcat.lines("new-");
        }
    }
}
