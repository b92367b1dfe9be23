package dev.muster.runtime.coordination;

/** A lock or permits were not acquired, because the time was up or the thread was interrupted. The caller holds nothing and waits no more. */
public final class NotAcquired extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NotAcquired(String message) {
        super(message);
    }
}
