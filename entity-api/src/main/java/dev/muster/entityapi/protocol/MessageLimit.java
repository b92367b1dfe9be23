package dev.muster.entityapi.protocol;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.sharding.UnserializableMessage;

/**
 * The maximum encoded size of a request or reply. It applies to local and remote messages, and in tests.
 *
 * @param bytes from 64 KiB to 16 MiB
 * @param origin where the limit comes from, phrased as the end of the error message
 */
public record MessageLimit(int bytes, String origin) {
    private static final String CONFIG_KEY = "muster.largest-message";
    /** The lowest limit that can be configured. */
    static final int MIN_BYTES = 64 << 10;

    /**
     * Reads this node's limit from {@code muster.largest-message}.
     *
     * @throws IllegalArgumentException if the setting is out of range
     */
    public static MessageLimit fromConfig(Config config) {
        long bytes = config.getBytes(CONFIG_KEY);
        if (bytes < MIN_BYTES || bytes > WireCodec.MAX_VALUE_BYTES) {
            throw new IllegalArgumentException(CONFIG_KEY + " must be between 64 KiB and 16 MiB, was "
                    + config.getString(CONFIG_KEY) + " (" + bytes + " bytes)");
        }
        return new MessageLimit((int) bytes, "of " + CONFIG_KEY);
    }

    /** Returns the limit that a remote node advertises. */
    public static MessageLimit ofRemoteNode(String address, int bytes) {
        return new MessageLimit(bytes, "of " + CONFIG_KEY + " on " + address);
    }

    /** Returns whether a message is within the lowest limit that any node can have. */
    public static boolean fitsEveryNode(Cbor encoded) {
        return encoded.size() <= MIN_BYTES;
    }

    /** Checks a message against the limit in the default configuration, for tests that run without a node. */
    static void requireFitsConfiguredLimit(String description, Cbor encoded) {
        if (encoded.size() > MIN_BYTES) { // saves most tests from loading the configuration
            fromConfig(ConfigFactory.load()).requireFits(description, encoded);
        }
    }

    /**
     * Checks the size of an encoded message.
     *
     * @param description identifies the message in the exception
     * @throws UnserializableMessage if the message is too large
     */
    public void requireFits(String description, Cbor encoded) {
        if (encoded.size() > bytes) {
            throw WireCodec.tooLarge(
                    description + " has " + encoded.size() + " bytes, more than the " + bytes + " " + origin);
        }
    }
}
