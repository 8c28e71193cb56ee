package io.millrace.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodOptions.IdempotencyLevel;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import io.millrace.backup.v1.PackIndex;
import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.internal.v1.BackupRow;
import io.millrace.internal.v1.BackupStatus;
import io.millrace.internal.v1.BlockExtent;
import io.millrace.internal.v1.ConnectionsRequest;
import io.millrace.internal.v1.EntryHeader;
import io.millrace.internal.v1.ImportRequest;
import io.millrace.internal.v1.LayoutCommand;
import io.millrace.internal.v1.LinkQuery;
import io.millrace.internal.v1.LinkRow;
import io.millrace.internal.v1.MeasuredLoad;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.OnBehalf;
import io.millrace.internal.v1.ProbeSourceRequest;
import io.millrace.internal.v1.QueueCommand;
import io.millrace.internal.v1.QuotaRow;
import io.millrace.internal.v1.RecoveryInput;
import io.millrace.internal.v1.ReplyConsumer;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.internal.v1.RestoreRowsCommand;
import io.millrace.internal.v1.StatusRequest;
import io.millrace.v1.ClaimRequest;
import io.millrace.v1.CreateNamespaceRequest;
import io.millrace.v1.DescribeBrokerRequest;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.ExchangeInfo;
import io.millrace.v1.FetchResult;
import io.millrace.v1.InitTransactionsRequest;
import io.millrace.v1.LinkInfo;
import io.millrace.v1.LoginRequest;
import io.millrace.v1.ProduceRequest;
import io.millrace.v1.QuotaStatus;
import io.millrace.v1.RestorePoint;
import io.millrace.v1.SchemaSource;
import io.millrace.v1.ShardBalance;
import io.millrace.v1.VerifyReplicasRequest;
import io.millrace.v1.WorkRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * What was written to a wire or a disk once is read for ever: no field, value or method that the snapshot knows may change
 * its number or type, or vanish. Additions are entered into the snapshot by a run with {@code -Dmillrace.rewrite=true},
 * which never takes a line out.
 */
class DescriptorTest {
    private static final Path SOURCES = Path.of("src/main/protobuf");
    private static final Path SNAPSHOT = Path.of("src/test/resources/golden/descriptors.txt");

    /** Each by one of its messages. */
    private static List<FileDescriptorProto> files() {
        return Stream.of(
                        ErrorDetail.getDescriptor(),
                        ProduceRequest.getDescriptor(),
                        FetchResult.getDescriptor(),
                        ClaimRequest.getDescriptor(),
                        VerifyReplicasRequest.getDescriptor(),
                        EntryHeader.getDescriptor(),
                        RestoreRow.getDescriptor(),
                        RestoreRowsCommand.getDescriptor(),
                        SnapshotEntry.getDescriptor(),
                        ImportRequest.getDescriptor(),
                        BlockExtent.getDescriptor(),
                        MetadataEntry.getDescriptor(),
                        LayoutCommand.getDescriptor(),
                        MeasuredLoad.getDescriptor(),
                        ShardBalance.getDescriptor(),
                        io.millrace.v1.Policy.getDescriptor(),
                        BackupRow.getDescriptor(),
                        BackupStatus.getDescriptor(),
                        QuotaRow.getDescriptor(),
                        PackIndex.getDescriptor(),
                        QuotaStatus.getDescriptor(),
                        RestorePoint.getDescriptor(),
                        StatusRequest.getDescriptor(),
                        LinkInfo.getDescriptor(),
                        SchemaSource.getDescriptor(),
                        LinkRow.getDescriptor(),
                        LinkQuery.getDescriptor(),
                        ProbeSourceRequest.getDescriptor(),
                        WorkRequest.getDescriptor(),
                        LoginRequest.getDescriptor(),
                        CreateNamespaceRequest.getDescriptor(),
                        InitTransactionsRequest.getDescriptor(),
                        ExchangeInfo.getDescriptor(),
                        DescribeBrokerRequest.getDescriptor(),
                        QueueCommand.getDescriptor(),
                        ConnectionsRequest.getDescriptor(),
                        RecoveryInput.getDescriptor(),
                        ReplyConsumer.getDescriptor(),
                        OnBehalf.getDescriptor())
                .map(message -> message.getFile().toProto())
                .toList();
    }

    @Test
    void knowsEveryFile() throws IOException {
        try (Stream<Path> sources = Files.walk(SOURCES)) {
            assertThat(sources.filter(Files::isRegularFile)
                            .map(file -> SOURCES.relativize(file).toString()))
                    .containsExactlyInAnyOrderElementsOf(
                            files().stream().map(FileDescriptorProto::getName).toList());
        }
    }

    @Test
    void keepsEveryNumberAndTypeOfTheSnapshot() throws IOException {
        Set<String> today = today();
        List<String> snapshot =
                Files.exists(SNAPSHOT) ? Files.readAllLines(SNAPSHOT, StandardCharsets.UTF_8) : List.of();
        assertThat(today)
                .as("lines of %s that today's messages break", SNAPSHOT)
                .containsAll(snapshot);
        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.write(SNAPSHOT, today, StandardCharsets.UTF_8);
        } else {
            assertThat(snapshot)
                    .as("additions: run this test with -Dmillrace.rewrite=true")
                    .containsAll(today);
        }
    }

    @Test
    void seesEveryKindOfElement() {
        assertThat(today())
                .contains(
                        "field millrace.v1.ErrorDetail 1 code optional enum .millrace.v1.ErrorCode",
                        "value millrace.v1.ErrorCode 13 INVALID_BATCH",
                        "method millrace.v1.ProduceService Produce stream .millrace.v1.ProduceRequest"
                                + " stream .millrace.v1.ProduceResponse");
    }

    /** With this level, some gRPC libraries and proxies may use HTTP GET, which brokers reject, or cache the response. */
    @Test
    void noMethodIsDeclaredFreeOfSideEffects() {
        assertThat(files())
                .flatMap(FileDescriptorProto::getServiceList)
                .flatMap(ServiceDescriptorProto::getMethodList)
                .isNotEmpty()
                .noneMatch(method -> method.getOptions().getIdempotencyLevel() == IdempotencyLevel.NO_SIDE_EFFECTS);
    }

    private static Set<String> today() {
        Set<String> lines = new TreeSet<>();
        for (FileDescriptorProto file : files()) {
            file.getMessageTypeList().forEach(message -> add(lines, file.getPackage(), message));
            file.getEnumTypeList().forEach(type -> add(lines, file.getPackage(), type));
            file.getServiceList().forEach(service -> add(lines, file.getPackage(), service));
        }
        return lines;
    }

    private static void add(Set<String> lines, String scope, DescriptorProto message) {
        String name = scope + "." + message.getName();
        for (FieldDescriptorProto field : message.getFieldList()) {
            List<String> words = new ArrayList<>(List.of(
                    "field", name, Integer.toString(field.getNumber()), field.getName(), word(field.getLabel())));
            words.add(word(field.getType()));
            if (field.hasTypeName()) {
                words.add(field.getTypeName());
            }
            if (field.getProto3Optional()) {
                words.add("with-presence");
            } else if (field.hasOneofIndex()) {
                words.add(
                        "one-of " + message.getOneofDecl(field.getOneofIndex()).getName());
            }
            lines.add(String.join(" ", words));
        }
        message.getNestedTypeList().forEach(nested -> add(lines, name, nested));
        message.getEnumTypeList().forEach(type -> add(lines, name, type));
    }

    private static void add(Set<String> lines, String scope, EnumDescriptorProto type) {
        type.getValueList()
                .forEach(value -> lines.add(
                        "value " + scope + "." + type.getName() + " " + value.getNumber() + " " + value.getName()));
    }

    private static void add(Set<String> lines, String scope, ServiceDescriptorProto service) {
        for (MethodDescriptorProto method : service.getMethodList()) {
            lines.add("method " + scope + "." + service.getName() + " " + method.getName() + " "
                    + (method.getClientStreaming() ? "stream " : "") + method.getInputType() + " "
                    + (method.getServerStreaming() ? "stream " : "") + method.getOutputType());
        }
    }

    /** From {@code TYPE_SINT32} to {@code sint32}. */
    private static String word(Enum<?> protobuf) {
        String name = protobuf.name();
        return name.substring(name.indexOf('_') + 1).toLowerCase(java.util.Locale.ROOT);
    }
}
