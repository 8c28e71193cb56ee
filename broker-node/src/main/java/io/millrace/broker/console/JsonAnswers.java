package io.millrace.broker.console;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.util.JsonFormat;
import io.millrace.broker.http.HttpCall;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ErrorDetail;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;

/** Prints responses and errors in protobuf's JSON mapping. */
final class JsonAnswers {
    static final String TYPE = "application/json";

    private static final JsonFormat.Printer PRINTER =
            JsonFormat.printer().alwaysPrintFieldsWithNoPresence().omittingInsignificantWhitespace();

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
