package dev.muster.membership.wire;

import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A tagged field that a later release can add to a stored record, a stored reply or a frame. It is encoded as the
 * varint {@code tag * 2 + (isRequired ? 1 : 0)}, the length of its content, and the content.
 *
 * <p>Each format numbers its own tags from 1, and never reuses one. A reader that does not know the tag skips and
 * preserves an optional extension, and refuses a required one.
 */
@Pure
public final class Extension {
    /** The largest tag. */
    public static final int MAX_TAG = 1 << 20;

    private final int tag;
    private final boolean isRequired;
    private final byte[] content;

    private Extension(int tag, boolean isRequired, byte[] content) {
        if (tag < 1 || tag > MAX_TAG) {
            throw new IllegalArgumentException("tag must be between 1 and " + MAX_TAG + ", was " + tag);
        }
        this.tag = tag;
        this.isRequired = isRequired;
        this.content = content;
    }

    /** Returns an extension without which a reader still gets the right result. */
    public static Extension optional(int tag, Consumer<FrameWriter> content) {
        return new Extension(tag, false, encode(content));
    }

    /** Returns an extension that a reader must understand. Write it only once every member supports its feature. */
    public static Extension required(int tag, Consumer<FrameWriter> content) {
        return new Extension(tag, true, encode(content));
    }

    /**
     * Reads one extension.
     *
     * @param lastKnownTag the highest tag of this format that the caller understands, or 0 for none
     * @throws UnknownExtensionException if the extension is required and has a higher tag
     */
    public static Extension read(FrameReader in, int lastKnownTag) {
        long header = in.readVarintAtMost(2L * MAX_TAG + 1);
        int tag = (int) (header >>> 1);
        boolean isRequired = (header & 1) == 1;
        if (tag == 0) {
            throw new MalformedFrameException("the tag of an extension must be at least 1");
        }
        if (isRequired && tag > lastKnownTag) {
            throw new UnknownExtensionException(tag);
        }
        return new Extension(tag, isRequired, in.readBytes(Integer.MAX_VALUE));
    }

    private static byte[] encode(Consumer<FrameWriter> content) {
        FrameWriter out = FrameWriter.withoutVersion();
        content.accept(out);
        return out.finish();
    }

    public void write(FrameWriter out) {
        out.writeVarint(2L * tag + (isRequired ? 1 : 0)).writeBytes(content);
    }

    public int tag() {
        return tag;
    }

    /** Returns a new reader at the start of the content. */
    public FrameReader content() {
        return FrameReader.withoutVersion(content);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Extension that
                && tag == that.tag
                && isRequired == that.isRequired
                && Arrays.equals(content, that.content);
    }

    @Override
    public int hashCode() {
        return 31 * tag + Arrays.hashCode(content);
    }

    @Override
    public String toString() {
        return (isRequired ? "required" : "optional") + " extension " + tag + " of " + content.length + " bytes";
    }
}
