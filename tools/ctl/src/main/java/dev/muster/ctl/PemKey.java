package dev.muster.ctl;

import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads an unencrypted PEM key. The JDK parses only PKCS#8 (RFC 5958), so the older RSA and EC formats, which
 * cert-manager writes by default, are wrapped in it. The node has its own reader, on which this jar cannot depend.
 */
final class PemKey {
    private static final Pattern KEY = Pattern.compile("-----BEGIN (RSA |EC )?PRIVATE KEY-----([^-]*)-----END");
    private static final byte[] VERSION = {0x02, 0x01, 0x00};
    private static final byte SEQUENCE = 0x30;
    private static final byte OCTET_STRING = 0x04;

    private PemKey() {}

    /** Returns the key in {@code text}, which must be of the same type as the certificate's {@code publicKey}. */
    static PrivateKey parse(String text, PublicKey publicKey) throws GeneralSecurityException {
        Matcher block = KEY.matcher(text);
        if (!block.find()) {
            throw new KeyException(
                    text.contains("ENCRYPTED")
                            ? "its PEM key is encrypted; convert both to PKCS#12 with openssl pkcs12 -export"
                            : "there is no PEM key for it; pass one with --client-key");
        }
        try {
            byte[] key = Base64.getMimeDecoder().decode(block.group(2));
            return KeyFactory.getInstance(publicKey.getAlgorithm())
                    .generatePrivate(new PKCS8EncodedKeySpec(block.group(1) == null ? key : wrap(key, publicKey)));
        } catch (IllegalArgumentException | InvalidKeySpecException invalid) {
            throw new KeyException("its key is damaged, or belongs to another certificate", invalid);
        }
    }

    /** Copies the algorithm from the first field of the public key (RFC 5280, section 4.1), which is under 128 bytes. */
    private static byte[] wrap(byte[] key, PublicKey publicKey) {
        byte[] info = publicKey.getEncoded();
        int algorithmOffset = 2 + (info[1] < 0 ? info[1] & 0x7f : 0);
        int algorithmBytes = 2 + info[algorithmOffset + 1];
        byte[] algorithm = Arrays.copyOfRange(info, algorithmOffset, algorithmOffset + algorithmBytes);
        return encode(SEQUENCE, VERSION, algorithm, encode(OCTET_STRING, key));
    }

    /** Encodes a DER value of less than 64 KiB. */
    private static byte[] encode(byte tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (length > 0xff) {
            out.write(0x82);
            out.write(length >> 8);
        } else if (length > 0x7f) {
            out.write(0x81);
        }
        out.write(length);
        Arrays.stream(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }
}
