package dev.muster.testkit.classpath;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Computes cache keys: the first 16 hexadecimal digits of a SHA-256 hash. */
public final class ContentHash {
    private static final int PREFIX_BYTES = 8;

    private ContentHash() {}

    static MessageDigest newDigest() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException impossible) {
            throw new AssertionError("Every JVM must support SHA-256", impossible);
        }
    }

    static String toHex(MessageDigest digest) {
        return HexFormat.of().formatHex(digest.digest(), 0, PREFIX_BYTES);
    }

    public static String of(String text) {
        MessageDigest digest = newDigest();
        digest.update(text.getBytes(StandardCharsets.UTF_8));
        return toHex(digest);
    }
}
