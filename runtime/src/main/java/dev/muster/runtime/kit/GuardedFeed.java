package dev.muster.runtime.kit;

import dev.muster.sharding.Feed;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.Update;
import java.util.concurrent.Flow;

/** A feed whose publishers are {@linkplain GuardedPublisher guarded}. */
public class GuardedFeed<T> implements Feed<T> {
    private final SeedRun run;
    private final String source;
    private final Feed<T> target;

    /** Guards a feed. {@code source} is the label of its entity or topic. */
    public GuardedFeed(SeedRun run, String source, Feed<T> target) {
        this.run = run;
        this.source = source;
        this.target = target;
    }

    @Override
    public void subscribe(Flow.Subscriber<? super Update<T>> subscriber) {
        new GuardedPublisher<>(run, source, "the feed", target).subscribe(subscriber);
    }

    @Override
    public LivePublisher<Update<T>> after(FeedPosition position) {
        return new GuardedPublisher<>(run, source, "the feed after " + position, target.after(position));
    }
}
