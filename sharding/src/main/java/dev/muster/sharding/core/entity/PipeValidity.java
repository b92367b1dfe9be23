package dev.muster.sharding.core.entity;

/**
 * Numbers the instances of one activation, and records whose pipe results are obsolete. A result outlives a failure of
 * its instance, unless the entity has been erased or the work has been started again. Not thread safe, except for
 * {@link #isCurrent}, whose result may be stale.
 */
final class PipeValidity {
    private int latestInstance;
    private boolean isLatestOpen = true;

    /** The pipes of instances with a lower number are obsolete. */
    private int firstValidInstance;

    /** The same for the pipes of parked requests only. */
    private int firstValidParkedInstance;

    int currentInstance() {
        return latestInstance;
    }

    boolean isCurrent(int instance) {
        return isLatestOpen && instance == latestInstance;
    }

    void onInstanceCreated() {
        latestInstance++;
        isLatestOpen = true;
    }

    void onInstanceClosed() {
        isLatestOpen = false;
    }

    /** An erasure that fails counts too, because it may have committed. */
    void onErasureStarted() {
        firstValidInstance = latestInstance + 1;
    }

    void dropEarlierPipes() {
        firstValidInstance = latestInstance;
    }

    void dropEarlierParkedPipes() {
        firstValidParkedInstance = latestInstance;
    }

    boolean isObsolete(int instance, boolean isForParkedRequest) {
        return instance < firstValidInstance || (isForParkedRequest && instance < firstValidParkedInstance);
    }
}
