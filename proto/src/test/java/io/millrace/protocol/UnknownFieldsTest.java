package io.millrace.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.millrace.internal.v1.AppendPart;
import io.millrace.internal.v1.EntryHeader;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class UnknownFieldsTest {
    private static final AppendPart PART = AppendPart.newBuilder().setLength(70).build();
    private static final EntryHeader KNOWN =
            EntryHeader.newBuilder().setFormat(1).addParts(PART).build();

    private static UnknownFields.Parsed<EntryHeader> parse(byte[] bytes) throws InvalidProtocolBufferException {
        return UnknownFields.parse(EntryHeader.parser(), bytes);
    }

    @Test
    void acceptsKnownFields() throws InvalidProtocolBufferException {
        assertThat(parse(KNOWN.toByteArray())).isEqualTo(new UnknownFields.Parsed<>(KNOWN, null));
    }

    @Test
    void acceptsKnownFieldsInALongerEncoding() throws InvalidProtocolBufferException {
        byte[] format = EntryHeader.newBuilder().setFormat(1).build().toByteArray();
        byte[] twice = Arrays.copyOf(KNOWN.toByteArray(), KNOWN.getSerializedSize() + format.length);
        System.arraycopy(format, 0, twice, KNOWN.getSerializedSize(), format.length);

        assertThat(parse(twice)).isEqualTo(new UnknownFields.Parsed<>(KNOWN, null));
    }

    @Test
    void namesANestedMessageWithAnUnknownField() throws InvalidProtocolBufferException {
        UnknownFieldSet newer = UnknownFieldSet.newBuilder()
                .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(0).build())
                .build();
        EntryHeader header = KNOWN.toBuilder()
                .addParts(PART.toBuilder().setUnknownFields(newer))
                .build();

        assertThat(parse(header.toByteArray()).unknown()).isEqualTo("AppendPart");
        assertThat(UnknownFields.find(header)).isEqualTo("AppendPart");
    }
}
