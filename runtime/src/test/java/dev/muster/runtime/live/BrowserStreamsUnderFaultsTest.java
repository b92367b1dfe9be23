package dev.muster.runtime.live;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.web.ServerSentEvent;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.Feed;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.Topic;
import dev.muster.sharding.Update;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Flow;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BrowserStreamsUnderFaultsTest {
    /** Reconnects with the last id that it has seen, as an {@code EventSource} does. */
    private static final class Browser {
        private final ServerSentEvents source;
        private final List<ServerSentEvent> events = new ArrayList<>();
        private Recorder<ServerSentEvent> connection;

        Browser(ServerSentEvents source) {
            this(source, null);
        }

        Browser(ServerSentEvents source, String lastEventId) {
            this.source = source;
            this.connection = Recorder.of(source.open(lastEventId));
        }

        void reconnect() {
            connection.subscription.cancel();
            events.addAll(connection.elements);
            String lastId = events.stream()
                    .map(ServerSentEvent::id)
                    .filter(Objects::nonNull)
                    .reduce(null, (earlier, later) -> later);
            connection = Recorder.of(source.open(lastId));
        }

        List<String> close() {
            connection.subscription.cancel();
            events.addAll(connection.elements);
            return events.stream()
                    .filter(event -> event.data() != null)
                    .map(event -> event.name() == null ? event.data() : event.name() + " " + event.data())
                    .toList();
        }
    }

    private static Node.Builder application() {
        return Node.named("live").entity(Tally.class, Tally::new);
    }

    @Test
    void a_browser_that_keeps_reconnecting_gets_each_event_once_across_faults_and_an_erasure() {
        ApplicationKit.explore(5, BrowserStreamsUnderFaultsTest::application, app -> {
            EntityRef<Tally> tally = app.entity(Tally.class, "t");
            Browser browser = new Browser(ServerSentEvents.of(app.eventsOf(Tally.class, "t")));
            List<String> expected = new ArrayList<>(List.of("started {}"));
            app.settle();

            for (int generation = 0; generation < 2; generation++) {
                app.injectFaults();
                for (int total = 1; total <= 6; total++) {
                    app.await(tally.once(generation + "/" + total).ask(new Tally.Add(1)));
                    expected.add("{\"total\":" + total + "}");
                    browser.reconnect();
                }
                app.stopFaults();
                app.advance(Duration.ofSeconds(30));
                app.await(tally.ask(new Tally.Erase()));
                expected.add("gap {\"reason\":\"ERASED\"}");
                browser.reconnect();
                app.advance(Duration.ofSeconds(30));
            }

            assertThat(browser.close()).isEqualTo(expected);
        });
    }

    @Test
    void a_malformed_last_event_id_gives_a_gap_and_continues_from_now() {
        try (ApplicationKit app = ApplicationKit.of(application().topics(), 1)) {
            Feed<Tally.Reached> feed = app.eventsOf(Tally.class, "t");
            Topic<Tally.Reached> topic = app.topic("totals", Tally.Reached.class);
            app.await(app.entity(Tally.class, "t").ask(new Tally.Add(1)));
            app.await(topic.publish(new Tally.Reached(1)));
            List<Browser> browsers = Stream.of(
                            ServerSentEvents.of(feed),
                            ServerSentEvents.of(feed, FeedPosition.START),
                            ServerSentEvents.of(feed.after(0)),
                            ServerSentEvents.of(topic.after(FeedPosition.START)))
                    .map(events -> new Browser(events, "-1x"))
                    .toList();
            app.settle();

            app.await(app.entity(Tally.class, "t").ask(new Tally.Add(1)));
            app.await(topic.publish(new Tally.Reached(2)));
            app.settle();

            assertThat(browsers)
                    .extracting(Browser::close)
                    .containsOnly(List.of("gap {\"reason\":\"UNKNOWN_POSITION\"}", "{\"total\":2}"));
        }
    }

    @Test
    @SuppressWarnings("UnnecessaryMethodReference") // It hides that the publisher is a feed.
    void a_publisher_of_updates_that_is_no_feed_reports_a_gap_unless_it_continues_where_the_client_was() {
        try (ApplicationKit app = ApplicationKit.of(application(), 1)) {
            Feed<Tally.Reached> feed = app.eventsOf(Tally.class, "t");
            Flow.Publisher<Update<Tally.Reached>> fromStart = feed.after(0)::subscribe;
            Flow.Publisher<Update<Tally.Reached>> fromSecond = feed.after(1)::subscribe;
            Flow.Publisher<Update<Tally.Reached>> fromNow = feed::subscribe;
            app.await(app.entity(Tally.class, "t").ask(new Tally.Add(1)));
            app.await(app.entity(Tally.class, "t").ask(new Tally.Add(1)));

            Browser replaying = new Browser(ServerSentEvents.of(fromStart), "1");
            Browser resumed = new Browser(ServerSentEvents.of(fromSecond), "1");
            Browser late = new Browser(ServerSentEvents.of(fromNow), "1");
            app.settle();

            assertThat(replaying.close())
                    .containsExactly("gap {\"reason\":\"UNKNOWN_POSITION\"}", "{\"total\":1}", "{\"total\":2}");
            assertThat(resumed.close()).containsExactly("{\"total\":2}");
            assertThat(late.close()).containsExactly("gap {\"reason\":\"UNKNOWN_POSITION\"}", "started {}");
        }
    }

    @Test
    void a_client_cannot_resume_before_the_start_that_its_route_has_chosen() {
        try (ApplicationKit app = ApplicationKit.of(application(), 1)) {
            ServerSentEvents events =
                    ServerSentEvents.of(app.eventsOf(Tally.class, "t").after(2));
            for (int count = 0; count < 4; count++) {
                app.await(app.entity(Tally.class, "t").ask(new Tally.Add(1)));
            }

            Browser early = new Browser(events, "0");
            Browser later = new Browser(events, "3");
            app.settle();

            assertThat(early.close())
                    .containsExactly("gap {\"reason\":\"UNKNOWN_POSITION\"}", "{\"total\":3}", "{\"total\":4}");
            assertThat(later.close()).containsExactly("{\"total\":4}");
        }
    }

    @Test
    void a_topic_that_starts_after_a_position_resumes_in_a_later_epoch_and_hides_what_precedes_that_position() {
        try (ApplicationKit app = ApplicationKit.of(application().topics(), 1)) {
            Topic<Tally.Reached> topic = app.topic("totals", Tally.Reached.class);
            Recorder<Update<Tally.Reached>> all = Recorder.of(topic);
            app.settle();
            for (int total = 1; total <= 3; total++) {
                app.await(topic.publish(new Tally.Reached(total)));
            }
            app.settle();
            FeedPosition second = all.elements.get(2).position();
            FeedPosition ofEarlierEpoch = new FeedPosition(second.epoch() ^ 1, 9);

            Browser resumed = new Browser(ServerSentEvents.of(topic.after(ofEarlierEpoch)), second.toString());
            Browser rewinding = new Browser(ServerSentEvents.of(topic.after(second)), "0");
            app.settle();

            assertThat(resumed.close()).containsExactly("{\"total\":3}");
            assertThat(rewinding.close()).containsExactly("{\"total\":3}");
        }
    }

    @ParameterizedTest
    @CsvSource({"OVERLOADED, 0", "UNAVAILABLE, 0", "OVERTAKEN, 0", "WRITE_FAILED, 0", "REJECTED, 1", "UNSERIALIZABLE, 1"
    })
    void only_a_permanent_failure_is_sent_as_failed(FailureReason reason, int failedEvents) {
        Flow.Publisher<Long> failing = subscriber -> subscriber.onError(
                new CompletionException(EntityException.of(reason, RequestOutcome.UNKNOWN, "on purpose")));

        Browser browser = new Browser(ServerSentEvents.of(failing));

        assertThat(browser.close()).hasSize(failedEvents).allMatch(event -> event.startsWith("failed"));
    }
}
