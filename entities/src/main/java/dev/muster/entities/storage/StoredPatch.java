package dev.muster.entities.storage;

import dev.muster.entityapi.protocol.Envelope;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import java.util.List;

/** An entry of a {@link PatchLog}: the difference between one {@link StoredState} and the next. */
public final class StoredPatch implements Envelope {
    /** What the writer does after the append. The order of the constants is part of the storage format. */
    enum FollowUp {
        NONE,
        CHECKPOINT,
        /** Ends the log. No owner may append after this patch. */
        END
    }

    private final FollowUp followUp;
    private final byte[] diff;

    StoredPatch(FollowUp followUp, byte[] diff) {
        this.followUp = followUp;
        this.diff = diff;
    }

    public static StoredPatch read(FrameReader in) {
        if (in.version() > 1) {
            Extensions.read(in, 0);
        }
        return new StoredPatch(in.readOneOf(List.of(FollowUp.values())), in.readBytes(in.remaining()));
    }

    @SuppressWarnings("EnumOrdinal") // readOneOf counts the constants from 1
    public void write(FrameWriter out) {
        Extensions.NONE.write(out);
        out.writeVarint(followUp.ordinal() + 1).writeBytes(diff);
    }

    FollowUp followUp() {
        return followUp;
    }

    /** Returns the backing array, which the caller must not modify. */
    byte[] diff() {
        return diff;
    }
}
