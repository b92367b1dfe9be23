package dev.muster.samples.demo;

import dev.muster.runtime.timeline.Timeline;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps the newest total of the visits counter for the page. It subscribes to a watch, which follows the counter from
 * owner to owner and ends when this node stops. Thread safe.
 */
final class VisitsWatcher implements Flow.Subscriber<Long> {
    private final Timeline timeline;
    private final AtomicLong total = new AtomicLong();
    private volatile boolean isLive;

    VisitsWatcher(Timeline timeline) {
        this.timeline = timeline;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Long newTotal) {
        recordTotal(newTotal);
        isLive = true;
    }

    @Override
    public void onError(Throwable failure) {
        isLive = false;
        timeline.record("watch", "the watch of visits ended: " + failure.getMessage());
    }

    @Override
    public void onComplete() {
        isLive = false;
    }

    /**
     * Records a total from the watch or from the reply to a click, which can arrive first. The demo only increments the
     * counter, so the highest total is the newest.
     */
    void recordTotal(long reportedTotal) {
        total.accumulateAndGet(reportedTotal, Math::max);
    }

    long total() {
        return total.get();
    }

    /** Returns whether the watch has delivered a total and has not ended. */
    boolean isLive() {
        return isLive;
    }
}
