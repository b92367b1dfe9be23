package dev.muster.membership.wire;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Extension}s of one record, reply or frame, encoded as their number followed by each of them. A value that
 * is stored again or passed on keeps this object, and with it the extensions that this release does not know.
 */
@Pure
public record Extensions(List<Extension> all) {
    public static final Extensions NONE = new Extensions(List.of());

    /** The largest number of extensions of one record, reply or frame. */
    public static final int MAX_COUNT = 256;

    private static final int MIN_EXTENSION_BYTES = 2;

    public Extensions {
        if (all.size() > MAX_COUNT) {
            throw new IllegalArgumentException("extensions must be at most " + MAX_COUNT + ", were " + all.size());
        }
        all = List.copyOf(all);
    }

    public static Extensions of(Extension... extensions) {
        return new Extensions(List.of(extensions));
    }

    /**
     * Reads the extensions.
     *
     * @param lastKnownTag the highest tag of this format that the caller understands, or 0 for none
     * @throws UnknownExtensionException if a required extension has a higher tag
     */
    public static Extensions read(FrameReader in, int lastKnownTag) {
        int count = in.readCount(MAX_COUNT, MIN_EXTENSION_BYTES);
        if (count == 0) {
            return NONE;
        }
        Extension[] extensions = new Extension[count];
        for (int index = 0; index < count; index++) {
            extensions[index] = Extension.read(in, lastKnownTag);
        }
        return of(extensions);
    }

    public void write(FrameWriter out) {
        out.writeVarint(all.size());
        for (int index = 0; index < all.size(); index++) {
            all.get(index).write(out);
        }
    }

    public boolean isEmpty() {
        return all.isEmpty();
    }

    /** Returns a reader of the content of the extension with this tag, or null if there is none. */
    public @Nullable FrameReader find(int tag) {
        for (int index = 0; index < all.size(); index++) {
            if (all.get(index).tag() == tag) {
                return all.get(index).content();
            }
        }
        return null;
    }

    /** Adds an extension, or replaces the one with the same tag. */
    public Extensions with(Extension extension) {
        if (isEmpty()) {
            return new Extensions(List.of(extension));
        }
        List<Extension> changed = new ArrayList<>(without(extension.tag()).all);
        changed.add(extension);
        return new Extensions(changed);
    }

    /** Adds newer extensions, which replace those with the same tags. */
    public Extensions withAll(Extensions newer) {
        Extensions merged = this;
        for (int index = 0; index < newer.all.size(); index++) {
            merged = merged.with(newer.all.get(index));
        }
        return merged;
    }

    public Extensions without(int tag) {
        return isEmpty()
                ? this
                : new Extensions(all.stream().filter(kept -> kept.tag() != tag).toList());
    }

    /** Returns the extensions that a reader has skipped, because their tags are above the last one that it knows. */
    public Extensions above(int lastKnownTag) {
        if (isEmpty()) {
            return this;
        }
        List<Extension> skipped = new ArrayList<>(0);
        for (int index = 0; index < all.size(); index++) {
            if (all.get(index).tag() > lastKnownTag) {
                skipped.add(all.get(index));
            }
        }
        return skipped.isEmpty() ? NONE : new Extensions(skipped);
    }
}
