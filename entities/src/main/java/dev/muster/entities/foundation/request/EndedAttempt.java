package dev.muster.entities.foundation.request;

/** Takes the place of an attempt of an idempotent request that had ended before it was handed back. */
public enum EndedAttempt implements OneWayReplyTo {
    INSTANCE;

    @Override
    public boolean isOneWay() {
        return false;
    }

    @Override
    public boolean isFinished() {
        return true;
    }
}
