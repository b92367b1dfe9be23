package dev.muster.crdt.keyspace;

import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.Pure;

/**
 * Starts and ends the stored records of replicated data. Version 2 ends with the {@link Extensions}, which version 1
 * lacks.
 */
@Pure
public final class StoredFormat {
    private static final int VERSION = 2;

    private StoredFormat() {}

    public static FrameWriter newWriter() {
        return new FrameWriter(VERSION);
    }

    public static byte[] finish(FrameWriter writer, Extensions extensions) {
        extensions.write(writer);
        return writer.finish();
    }

    public static FrameReader newReader(byte[] bytes) {
        return new FrameReader(bytes, VERSION);
    }

    /** Reads what follows the last field. */
    public static Extensions finish(FrameReader reader) {
        Extensions extensions = reader.version() == 1 ? Extensions.NONE : Extensions.read(reader, 0);
        reader.expectEnd();
        return extensions;
    }
}
