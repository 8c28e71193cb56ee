package io.millrace.tls;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.security.spec.InvalidKeySpecException;
import java.util.HexFormat;

/**
 * Wraps private keys in PKCS #8 (RFC 5208), the only form that the JDK reads. The Java client has no library for DER.
 * Pure.
 */
final class Pkcs8 {
    private static final int OCTET_STRING = 0x04;
    private static final int OBJECT_IDENTIFIER = 0x06;
    private static final int SEQUENCE = 0x30;
    private static final int EC_PARAMETERS = 0xA0;

    private static final byte[] VERSION = HexFormat.of().parseHex("020100");

    /** The identifier 1.2.840.113549.1.1.1, without parameters. */
    private static final byte[] RSA = HexFormat.of().parseHex("06092a864886f70d0101010500");

    /** The identifier 1.2.840.10045.2.1. */
    private static final byte[] EC = HexFormat.of().parseHex("06072a8648ce3d0201");

    private Pkcs8() {}

    /** Wraps an RSA key of RFC 8017. */
    static byte[] ofPkcs1(byte[] key) {
        return element(SEQUENCE, VERSION, element(SEQUENCE, RSA), element(OCTET_STRING, key));
    }

    /** Wraps an EC key of RFC 5915, which must name its curve. */
    static byte[] ofSec1(byte[] key) throws InvalidKeySpecException {
        byte[] curve = element(OBJECT_IDENTIFIER, find(OBJECT_IDENTIFIER, find(EC_PARAMETERS, find(SEQUENCE, key))));
        return element(SEQUENCE, VERSION, element(SEQUENCE, EC, curve), element(OCTET_STRING, key));
    }

    /** Returns the content of the first element with this tag. */
    private static byte[] find(int tag, byte[] elements) throws InvalidKeySpecException {
        ByteBuffer in = ByteBuffer.wrap(elements);
        try {
            while (in.hasRemaining()) {
                int found = Byte.toUnsignedInt(in.get());
                byte[] content = new byte[length(in)];
                in.get(content);
                if (found == tag) {
                    return content;
                }
            }
        } catch (BufferUnderflowException e) {
            throw new InvalidKeySpecException("the private key is malformed", e);
        }
        throw new InvalidKeySpecException(
                "the EC key does not use a named curve. Convert it with: openssl ec -param_enc"
                        + " named_curve -in OLD -out NEW");
    }

    private static int length(ByteBuffer in) throws InvalidKeySpecException {
        int first = Byte.toUnsignedInt(in.get());
        return switch (first) {
            case 0x81 -> Byte.toUnsignedInt(in.get());
            case 0x82 -> Short.toUnsignedInt(in.getShort());
            default -> {
                if (first >= 0x80) {
                    throw new InvalidKeySpecException("the private key is malformed");
                }
                yield first;
            }
        };
    }

    private static byte[] element(int tag, byte[]... parts) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            content.writeBytes(part);
        }
        int length = content.size();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (length < 0x80) {
            out.write(length);
        } else {
            int bytes = Integer.BYTES - Integer.numberOfLeadingZeros(length) / Byte.SIZE;
            out.write(0x80 | bytes);
            for (int i = bytes - 1; i >= 0; i--) {
                out.write(length >>> (i * Byte.SIZE));
            }
        }
        out.writeBytes(content.toByteArray());
        return out.toByteArray();
    }
}
