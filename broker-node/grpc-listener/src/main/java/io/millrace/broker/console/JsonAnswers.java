package io.millrace.broker.console;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.util.JsonFormat;
import io.millrace.broker.http.HttpCall;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.v1.EncodedValue;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.SkippedDefinition;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.List;
import java.util.Queue;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Prints responses and errors in protobuf's JSON mapping. */
final class JsonAnswers {
    static final String TYPE = "application/json";

    private static final JsonFormat.Printer PRINTER =
            JsonFormat.printer().alwaysPrintFieldsWithNoPresence().omittingInsignificantWhitespace();

    /** A multiple of three, so that the Base64 of the pieces can be joined. */
    private static final int PIECE_BYTES = 48 << 10;

    private static final SecureRandom RANDOM = new SecureRandom();

    private JsonAnswers() {}

    /** Prints into chunks, since one array would be copied several times while it grows. */
    static ByteString print(MessageOrBuilder message) {
        ByteString.Output bytes = ByteString.newOutput();
        try (Writer text = new BufferedWriter(new OutputStreamWriter(bytes, StandardCharsets.UTF_8), 1 << 10)) {
            PRINTER.appendTo(message, text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteString();
    }

    /**
     * Prints a message with large byte fields. The printer would make three copies of each, so it gets a placeholder, and
     * the field is encoded piece by piece.
     */
    static ByteString printLarge(Message message) {
        byte[] placeholder = new byte[18];
        RANDOM.nextBytes(placeholder);
        Queue<ByteString> removed = new ArrayDeque<>();
        String json = print(withoutLargeBytes(message, ByteString.copyFrom(placeholder), removed))
                .toStringUtf8();
        ByteString whole = ByteString.EMPTY;
        for (String part :
                Splitter.on(Base64.getEncoder().encodeToString(placeholder)).split(json)) {
            whole = whole.concat(ByteString.copyFromUtf8(part));
            ByteString field = removed.isEmpty() ? ByteString.EMPTY : removed.remove();
            for (int from = 0; from < field.size(); from += PIECE_BYTES) {
                byte[] piece = field.substring(from, Math.min(field.size(), from + PIECE_BYTES))
                        .toByteArray();
                whole = whole.concat(
                        UnsafeByteOperations.unsafeWrap(Base64.getEncoder().encode(piece)));
            }
        }
        return whole;
    }

    /** Visits the fields in the order of their numbers, as the printer does. */
    private static Message withoutLargeBytes(Message message, ByteString placeholder, Queue<ByteString> removed) {
        Message.Builder copy = message.toBuilder();
        UnaryOperator<Object> replace = value -> {
            if (value instanceof ByteString bytes && bytes.size() > PIECE_BYTES) {
                removed.add(bytes);
                return placeholder;
            }
            return value instanceof Message inner && inner.getSerializedSize() > PIECE_BYTES
                    ? withoutLargeBytes(inner, placeholder, removed)
                    : value;
        };
        message.getAllFields().forEach((field, value) -> {
            if (!field.isMapField()) {
                copy.setField(
                        field,
                        value instanceof List<?> list
                                ? list.stream().map(replace).toList()
                                : replace.apply(value));
            }
        });
        return copy.build();
    }

    static ByteString printError(ErrorDetail error) {
        return ByteString.copyFromUtf8("{\"error\":").concat(print(error)).concat(ByteString.copyFromUtf8("}"));
    }

    static ErrorDetail error(ErrorCode code, String message) {
        return ErrorDetail.newBuilder().setCode(code).setMessage(message).build();
    }

    static ErrorDetail error(Fault fault) {
        return new FaultCodec(0).encode(fault);
    }

    /** Answers a request with an error, and the HTTP status of its code. */
    static void refuse(HttpCall call, ErrorDetail error) {
        call.answer(status(error.getCode()), TYPE, printError(error));
    }

    /** Returns the HTTP status of a unary response: that of the first part that has failed, or else 200. */
    static int status(Message response) {
        for (FieldDescriptor field : response.getDescriptorForType().getFields()) {
            if (field.isRepeated() && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                for (Object part : (List<?>) response.getField(field)) {
                    ErrorCode code = failure((Message) part);
                    if (code != null) {
                        return status(code);
                    }
                }
            }
        }
        return 200;
    }

    /** Returns why a part of a request has failed, or null if it has not. */
    private static @Nullable ErrorCode failure(Message part) {
        if ((part instanceof EncodedValue value && value.hasError())
                || (part instanceof SkippedDefinition skipped && skipped.getFailure())) {
            return ErrorCode.INVALID_REQUEST;
        }
        FieldDescriptor error = part.getDescriptorForType().findFieldByName("error");
        return error != null && part.getField(error) instanceof ErrorDetail detail && part.hasField(error)
                ? detail.getCode()
                : null;
    }

    private static int status(ErrorCode code) {
        if (code == ErrorCode.UNAUTHENTICATED) {
            return 401;
        }
        if (code == ErrorCode.NOT_AUTHORIZED) {
            return 403;
        }
        int number = code.getNumber();
        return number >= ErrorCode.NOT_LEADER_VALUE && number < ErrorCode.PORT_IN_USE_VALUE ? 503 : 400;
    }
}
