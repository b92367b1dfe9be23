package dev.muster.runtime.admin;

/** A request that is understood and cannot be met: an HTTP status, and a sentence for the operator. */
final class Refusal extends RuntimeException {
    private final int status;

    Refusal(int status, String sentence) {
        super(sentence);
        this.status = status;
    }

    int status() {
        return status;
    }
}
