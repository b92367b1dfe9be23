package dev.muster.runtime.admin;

import dev.muster.entities.foundation.subscription.Subscriptions;
import dev.muster.entities.foundation.subscription.Subscriptions.FeedInfo;
import dev.muster.runtime.health.SubscriptionCounts;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/** A member's reply to the query about its subscriptions: one row of totals, followed by its most notable sources. */
final class SubscriptionRows {
    static final String QUERY = "subscriptions";

    private static final int MAX_SOURCES = 50;
    private static final Comparator<FeedInfo> LEAST_NOTABLE_FIRST = Comparator.comparing(
                    (FeedInfo feed) -> !feed.lastFailure().isEmpty())
            .thenComparingInt(FeedInfo::subscribers);

    /** One source. {@code failure} is empty unless its latest poll failed. */
    record SourceRow(String kind, String type, String id, int subscribers, String failure) {}

    private SubscriptionRows() {}

    static List<Record> listLocal(ClassicActorSystemProvider system) {
        PriorityQueue<FeedInfo> notable = new PriorityQueue<>(LEAST_NOTABLE_FIRST);
        for (FeedInfo feed : Subscriptions.of(system).feeds()) {
            notable.add(feed);
            if (notable.size() > MAX_SOURCES) {
                notable.remove();
            }
        }
        List<Record> rows = new ArrayList<>();
        rows.add(SubscriptionCounts.read(system));
        notable.stream()
                .sorted(LEAST_NOTABLE_FIRST.reversed())
                .map(SubscriptionRows::toRow)
                .forEach(rows::add);
        return rows;
    }

    private static SourceRow toRow(FeedInfo feed) {
        return new SourceRow(
                AdminViews.lowerCaseName(feed.kind()),
                feed.type(),
                feed.id(),
                feed.subscribers(),
                AdminJson.abbreviateReason(feed.lastFailure()));
    }
}
