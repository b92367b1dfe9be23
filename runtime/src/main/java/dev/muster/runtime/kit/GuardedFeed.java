package dev.muster.runtime.kit;

import dev.muster.entities.foundation.subscription.PositionedFeed;
import dev.muster.sharding.EventWithContext;
import dev.muster.sharding.Feed;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Update;
import java.util.Objects;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/** A feed whose publishers are {@linkplain GuardedPublisher guarded}. */
public class GuardedFeed<T> implements PositionedFeed<T> {
    private final SeedRun run;
    private final String source;
    private final Feed<T> target;
    private final @Nullable FeedPosition start;

    /** Guards a feed. {@code source} is the label of its entity or topic. */
    public GuardedFeed(SeedRun run, String source, Feed<T> target) {
        this(run, source, target, null);
    }

    private GuardedFeed(SeedRun run, String source, Feed<T> target, @Nullable FeedPosition start) {
        this.start = start;
        this.run = run;
        this.source = source;
        this.target = target;
    }

    @Override
    public @Nullable FeedPosition start() {
        return start;
    }

    @Override
    public void subscribe(Flow.Subscriber<? super Update<T>> subscriber) {
        String subject = start == null ? "the feed" : "the feed after " + start;
        new GuardedPublisher<>(run, source, subject, start == null ? target : target.after(start))
                .subscribe(subscriber);
    }

    @Override
    public Feed<T> withContext(RequestContext context) {
        return new GuardedFeed<>(run, source, target.withContext(context), start);
    }

    @Override
    public Feed<EventWithContext<T>> withContexts() {
        return new GuardedFeed<>(run, source, target.withContexts(), start);
    }

    @Override
    public LivePublisher<Update<T>> after(FeedPosition position) {
        return new GuardedFeed<>(
                run, source, target, Objects.requireNonNull(position, "the position must not be null"));
    }
}
