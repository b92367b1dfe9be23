package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Wire;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Flow;
import java.util.concurrent.SubmissionPublisher;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ServerSentEventsTest {
    sealed interface Status {}

    @Wire("New")
    record Placed() implements Status {}

    record Shipped(Instant at, Optional<String> note, Optional<Status> before) implements Status {}

    enum Closed implements Status {
        LOST,
        RETURNED {}
    }

    record History(Status last, List<Status> all, Closed reason, Optional<List<Closed>> reasons) {}

    record Page<T>(List<T> items) {}

    private final SubmissionPublisher<Object> source = new SubmissionPublisher<>(Runnable::run, 16);

    @Test
    void names_the_subtype_of_a_sealed_type_wherever_it_occurs() {
        Client client = new Client(ServerSentEvents.of(source).open(null), 10);

        source.submit(new Placed());
        source.submit(new Shipped(Instant.EPOCH, Optional.empty(), Optional.of(new Placed())));
        source.submit(Optional.of(Map.of("a", new Page<>(List.of(new Placed())))));

        assertThat(client.data())
                .containsExactly(
                        "{\"@type\":\"New\"}",
                        "{\"@type\":\"Shipped\",\"at\":\"1970-01-01T00:00:00Z\",\"note\":null,\"before\":{\"@type\":\"New\"}}",
                        "{\"a\":{\"items\":[{\"@type\":\"New\"}]}}");
    }

    @Test
    void an_enum_names_its_type_wherever_it_may_stand_for_a_sealed_type() {
        Client client = new Client(ServerSentEvents.of(source).open(null), 10);

        source.submit(Closed.RETURNED);
        source.submit(new Page<>(List.of(Closed.LOST)));
        source.submit(
                new History(Closed.LOST, List.of(Closed.RETURNED), Closed.RETURNED, Optional.of(List.of(Closed.LOST))));

        String lost = "{\"@type\":\"Closed\",\"value\":\"LOST\"}";
        String returned = lost.replace("LOST", "RETURNED");
        assertThat(client.data())
                .containsExactly(
                        returned,
                        "{\"items\":[" + lost + "]}",
                        "{\"last\":" + lost + ",\"all\":[" + returned
                                + "],\"reason\":\"RETURNED\",\"reasons\":[\"LOST\"]}");
    }

    @Test
    void a_float_is_a_number() {
        Client client = new Client(ServerSentEvents.of(source).open(null), 10);

        source.submit(new Page<>(List.of(21.5f)));

        assertThat(client.data()).containsExactly("{\"items\":[21.5]}");
    }

    @Test
    void numbers_stay_numbers_and_a_time_has_its_seconds() {
        Client client = new Client(ServerSentEvents.of(source).open(null), 10);

        source.submit(List.of(Long.MAX_VALUE, new BigDecimal("1.50"), OffsetDateTime.parse("2030-01-31T09:30+01:00")));

        assertThat(client.data()).containsExactly("[9223372036854775807,1.50,\"2030-01-31T09:30:00+01:00\"]");
    }

    @Test
    void text_with_line_breaks_stays_one_json_string() {
        Client client = new Client(ServerSentEvents.of(source).open(null), 10);

        source.submit("a\r\n\nevent: failed");

        assertThat(client.events.get(1).toWireFormat()).isEqualTo("data: \"a\\u000d\\u000a\\u000aevent: failed\"\n\n");
    }

    @Test
    void encodes_a_shared_value_once() {
        Client first = new Client(ServerSentEvents.of(source).open(null), 10);
        Client second = new Client(ServerSentEvents.of(source).open(null), 10);

        source.submit(new Placed());

        assertThat(first.events.get(1)).isSameAs(second.events.get(1));
    }

    @Test
    void spreads_the_retry_times() {
        List<Duration> times = Stream.generate(
                        () -> new Client(ServerSentEvents.of(source).open(null), 1))
                .limit(100)
                .map(client -> client.events.get(0).retry())
                .distinct()
                .toList();

        assertThat(times)
                .hasSizeGreaterThan(50)
                .allSatisfy(time -> assertThat(time).isBetween(Duration.ofMillis(500), Duration.ofSeconds(3)));
    }

    @Test
    void a_failure_waits_for_demand_and_has_no_details() {
        Client client = new Client(ServerSentEvents.of(source).open(null), 1);

        source.closeExceptionally(new IllegalStateException("jdbc:secret"));
        assertThat(client.isComplete).isFalse();
        client.subscription.request(1);

        assertThat(client.events.get(1).name()).isEqualTo("failed");
        assertThat(client.data()).containsExactly("{\"reason\":\"ERROR\"}");
        assertThat(client.isComplete).isTrue();
    }

    @Test
    void a_stopping_node_ends_the_stream_without_a_failure() {
        Client client = new Client(ServerSentEvents.of(source).open(null), 10);

        source.closeExceptionally(new NotOwner("stopped"));

        assertThat(client.data()).isEmpty();
        assertThat(client.isComplete).isTrue();
    }

    private static final class Client implements Flow.Subscriber<ServerSentEvent> {
        final List<ServerSentEvent> events = new ArrayList<>();
        Flow.Subscription subscription;
        boolean isComplete;

        Client(Flow.Publisher<ServerSentEvent> stream, long demand) {
            stream.subscribe(this);
            subscription.request(demand);
        }

        List<String> data() {
            return events.stream().skip(1).map(ServerSentEvent::data).toList();
        }

        @Override
        public void onSubscribe(Flow.Subscription newSubscription) {
            subscription = newSubscription;
        }

        @Override
        public void onNext(ServerSentEvent event) {
            events.add(event);
        }

        @Override
        public void onError(Throwable failure) {
            throw new AssertionError(failure);
        }

        @Override
        public void onComplete() {
            isComplete = true;
        }
    }
}
