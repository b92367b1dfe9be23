package dev.muster.runtime.live;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Topic;
import dev.muster.sharding.Update;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class LiveUpdatesUnderFaultsTest {
    private static Node.Builder application() {
        return Node.named("live").entity(Tally.class, Tally::new).topics();
    }

    @Test
    @SuppressWarnings("FutureReturnValueIgnored") // settle() waits for the replies.
    void watchers_end_on_the_final_value_and_followers_see_each_event_once() {
        ApplicationKit.explore(40, LiveUpdatesUnderFaultsTest::application, app -> {
            EntityRef<Tally> tally = app.entity(Tally.class, "t");
            Recorder<Long> watcher = Recorder.of(tally.watch(new Tally.Get()));
            Recorder<Update<Tally.Reached>> follower =
                    Recorder.of(app.eventsOf(Tally.class, "t").after(0));

            app.injectFaults();
            for (int number = 0; number < 20; number++) {
                tally.once("add " + number).ask(new Tally.Add(1));
                app.advance(Duration.ofMillis(app.random().nextInt(500)));
            }
            app.settle();
            app.stopFaults();
            app.advance(Duration.ofSeconds(30));

            assertThat(watcher.elements).isSorted().doesNotHaveDuplicates().endsWith((Long)
                    app.state(Tally.class, "t"));
            assertThat(follower.valuesAndGaps()).isEqualTo(app.events(Tally.class, "t"));
        });
    }

    @Test
    void every_accepted_message_of_a_topic_arrives_or_is_covered_by_a_gap() {
        ApplicationKit.explore(40, LiveUpdatesUnderFaultsTest::application, app -> {
            Topic<Integer> topic = app.topic("numbers", Integer.class);
            Recorder<Update<Integer>> subscriber = Recorder.of(topic);
            app.advance(Duration.ofSeconds(1));
            List<Integer> accepted = new ArrayList<>();

            app.injectFaults();
            for (int number = 0; number < 20; number++) {
                if (app.await(topic.publish(number).handle((done, failure) -> failure == null))) {
                    accepted.add(number);
                }
            }
            app.stopFaults();
            app.advance(Duration.ofSeconds(30));

            List<Object> seen = subscriber.valuesAndGaps();
            for (int number : accepted) {
                int before = seen.size() - 1;
                while (before >= 0 && !(seen.get(before) instanceof Integer other && other <= number)) {
                    before--;
                }
                boolean hasArrived = before >= 0 && seen.get(before).equals(number);
                assertThat(hasArrived || (before + 1 < seen.size() && seen.get(before + 1) instanceof Update.GapReason))
                        .as("%s in %s", number, seen)
                        .isTrue();
            }
        });
    }
}
