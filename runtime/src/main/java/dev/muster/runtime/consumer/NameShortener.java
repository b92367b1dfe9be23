package dev.muster.runtime.consumer;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Names that are too long for their place end with a hash of the whole. */
final class NameShortener {
    /** Bytes of an entity's id. */
    static final int MAX_ENTITY_ID_BYTES = 1024;

    private NameShortener() {}

    /** The name itself if it has at most so many bytes in UTF-8; otherwise a shorter one that no other has. */
    static String shorten(String name, int maxBytes) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        if (bytes.length <= maxBytes) {
            return name;
        }
        String hash = hashName(name);
        int keptChars = (maxBytes - hash.length()) / 4; // of at most 4 bytes each
        return name.substring(0, Character.isHighSurrogate(name.charAt(keptChars - 1)) ? keptChars - 1 : keptChars)
                + hash;
    }

    /** One that no other has, whether or not case counts. */
    static String hashName(String name) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(name.getBytes(StandardCharsets.UTF_8));
            return "#" + HexFormat.of().formatHex(hash);
        } catch (NoSuchAlgorithmException missing) {
            throw new AssertionError("every Java platform has SHA-256", missing);
        }
    }
}
