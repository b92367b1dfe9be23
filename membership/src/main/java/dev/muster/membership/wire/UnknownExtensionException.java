package dev.muster.membership.wire;

/** Thrown for data that a newer release of Muster has written, and that this one must not use without understanding. */
public final class UnknownExtensionException extends MalformedFrameException {
    private static final long serialVersionUID = 1L;

    UnknownExtensionException(int tag) {
        super("it was written by a newer release of Muster, and requires extension " + tag
                + ", which this release does not know; upgrade this node");
    }
}
