package dev.muster.crdt.keyspace;

import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Write;
import dev.muster.membership.wire.Pure;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * The keys that hold Muster's own data. Their names have an empty map field, which applications cannot write and maps
 * do not list. They are replicated and stored like any other key.
 */
@Pure
public final class HiddenKeys {
    /** The chunks of the hand-overs that are waiting to be merged. */
    public static final Key HAND_OVERS = new Key("muster" + Key.DIVIDER + Key.DIVIDER + "hand-overs", Key.Type.SET);

    private HiddenKeys() {}

    /** Returns the register with the time to live of a top-level name, in milliseconds. Zero means forever. */
    public static Key timeToLive(String name) {
        return new Key(name + Key.DIVIDER, Key.Type.REGISTER);
    }

    /** Returns the register that says since when the values of a top-level name have been unchanged. */
    public static Key expiryStamp(String name) {
        return new Key(name + Key.DIVIDER, Key.Type.MULTI_REGISTER);
    }

    /** Returns whether the key is a {@link #timeToLive} or an {@link #expiryStamp}. */
    public static boolean isExpiry(Key key) {
        return key.name().charAt(key.name().length() - 1) == Key.DIVIDER;
    }

    public static boolean isHidden(Key key) {
        return isExpiry(key) || key.equals(HAND_OVERS);
    }

    /** Returns whether the key holds a value that the time to live of its top-level name applies to. */
    public static boolean isExpiringValue(Key key) {
        return key.type() != Key.Type.PRESENCE && key.type() != Key.Type.BOUNDED_COUNTER && !isHidden(key);
    }

    /** Returns whether a top-level name leaves room for the names of its hidden keys. */
    public static boolean canExpire(String name) {
        return name.getBytes(StandardCharsets.UTF_8).length < CrdtStore.MAX_KEY_BYTES;
    }

    /** Returns false if the key is a {@link #timeToLive} or an {@link #expiryStamp}, and the content is damaged. */
    static boolean isValidContent(Key key, byte[] content) {
        if (!isExpiry(key)) {
            return true;
        }
        ByteBuffer bytes = ByteBuffer.wrap(content);
        return switch (key.type()) {
            case REGISTER -> content.length == 2 * Long.BYTES && isValidTimeToLive(bytes.getLong(Long.BYTES));
            case MULTI_REGISTER -> content.length == 2 * Long.BYTES && bytes.getLong(0) >= 0;
            default -> true; // Nothing reads the content, and a later release may use such a key.
        };
    }

    private static boolean isValidTimeToLive(long millis) {
        return millis == 0 || ExpiringPrefixes.isValid(Duration.ofMillis(millis));
    }

    /** Reads the content of a write to a {@link #timeToLive}. */
    public static long millisIn(Write timeToLive) {
        return ByteBuffer.wrap(timeToLive.content()).getLong(Long.BYTES);
    }
}
