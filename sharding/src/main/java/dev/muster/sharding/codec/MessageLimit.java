package dev.muster.sharding.codec;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.sharding.UnserializableMessage;

/**
 * How many bytes a request or a reply may have when it is encoded, on its way to any node or in a test.
 *
 * @param bytes from 64 KiB to 16 MiB, unless it is that of a node of a former release
 * @param origin whose limit it is, as the end of a sentence
 */
public record MessageLimit(int bytes, String origin) {
    private static final String CONFIG_KEY = "muster.largest-message";
    /** The smallest that can be set. */
    static final int MIN_BYTES = 64 << 10;

    /**
     * That of a node with a configuration.
     *
     * @throws IllegalArgumentException when it is out of range
     */
    public static MessageLimit fromConfig(Config config) {
        long bytes = config.getBytes(CONFIG_KEY);
        if (bytes < MIN_BYTES || bytes > WireCodec.MAX_VALUE_BYTES) {
            throw new IllegalArgumentException(CONFIG_KEY + " must be between 64 KiB and 16 MiB, was "
                    + config.getString(CONFIG_KEY) + " (" + bytes + " bytes)");
        }
        return new MessageLimit((int) bytes, "of " + CONFIG_KEY);
    }

    /** That of another node, which says {@code bytes}. */
    public static MessageLimit ofRemoteNode(String address, int bytes) {
        return new MessageLimit(bytes, "of " + CONFIG_KEY + " on " + address);
    }

    /** That of another node, which says none, as it takes no more than a frame holds. */
    static MessageLimit ofLegacyNode(String address, int bytes) {
        return new MessageLimit(bytes, "that " + address + " takes, as it is of a former release");
    }

    /** Checks a message where no node runs, against the limit that one would have here. */
    static void requireFitsConfiguredLimit(String description, Cbor encoded) {
        if (encoded.size() > MIN_BYTES) { // which spares most tests to read the configuration
            fromConfig(ConfigFactory.load()).requireFits(description, encoded);
        }
    }

    /**
     * Checks a message; {@code description} names it in the failure.
     *
     * @throws UnserializableMessage when it is too large
     */
    public void requireFits(String description, Cbor encoded) {
        if (encoded.size() > bytes) {
            throw new UnserializableMessage(
                    description + " has " + encoded.size() + " bytes, more than the " + bytes + " " + origin);
        }
    }
}
