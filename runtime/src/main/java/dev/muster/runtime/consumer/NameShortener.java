package dev.muster.runtime.consumer;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * Shortens names that exceed a length limit, such as that of an entity id or an SQL column, by replacing their end with
 * a hash of the whole name.
 */
final class NameShortener {
    static final int MAX_ENTITY_ID_BYTES = 1024;

    private NameShortener() {}

    /**
     * Returns the name unchanged if its UTF-8 encoding fits the limit, and otherwise a prefix followed by the name's
     * hash.
     */
    static String shorten(String name, int maxBytes) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        if (bytes.length <= maxBytes) {
            return name;
        }
        String hash = hashName(name);
        int keptChars = (maxBytes - hash.length()) / 4; // A character takes at most 4 bytes.
        return name.substring(0, Character.isHighSurrogate(name.charAt(keptChars - 1)) ? keptChars - 1 : keptChars)
                + hash;
    }

    /**
     * Returns {@code #} and the name's SHA-256 hash in hexadecimal, which is unique even under a case-insensitive
     * collation.
     */
    static String hashName(String name) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(name.getBytes(StandardCharsets.UTF_8));
            return "#" + HexFormat.of().formatHex(hash);
        } catch (NoSuchAlgorithmException missing) {
            throw new AssertionError("every Java platform has SHA-256", missing);
        }
    }
}
