package dev.muster.membership.swim;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState.SuspectingNodes;
import dev.muster.membership.swim.SwimFailureDetector.SwimAccess;
import dev.muster.membership.swim.SwimOutput.Link;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.event.EventStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("real-time")
class SwimFailureDetectorTest {
    private static final NodeId NODE = new NodeId("127.0.0.1", 7_001, 1);
    private static final ContactPoint ADDRESS = NODE.contactPoint();
    private static final long SECOND = 1_000_000_000L;

    private final SwimView view = new SwimView();
    private long nowNanos = Long.MAX_VALUE - 30 * SECOND;

    /**
     * Pekko's heartbeats arrive every second and then stop for the given time. φ reaches 8 after 4.6 s, so the check at
     * 5 s is the first to detect it. {@code link-failed-after} is 15 s.
     */
    @ParameterizedTest(name = "{0}, link {1}, {2}, heartbeats missing for {3} s => {4}")
    @CsvSource({
        "ALIVE,       UP,   CONNECTED, 0,  available",
        "ALIVE,       UP,   CONNECTED, 19, available",
        "ALIVE,       UP,   CONNECTED, 20, unavailable",
        "ALIVE,       DOWN, CONNECTED, 0,  available",
        "ALIVE,       DOWN, CONNECTED, 19, available",
        "ALIVE,       DOWN, CONNECTED, 20, unavailable",
        "ALIVE,       UP,   ISOLATED,  0,  available",
        "ALIVE,       UP,   ISOLATED,  5,  available",
        "ALIVE,       UP,   ISOLATED,  6,  unavailable",
        "SUSPECT,     UP,   CONNECTED, 0,  available",
        "SUSPECT,     UP,   CONNECTED, 90, available",
        "SUSPECT,     DOWN, CONNECTED, 19, available",
        "SUSPECT,     DOWN, CONNECTED, 20, unavailable",
        "SUSPECT,     UP,   ISOLATED,  6,  unavailable",
        "UNREACHABLE, UP,   CONNECTED, 0,  unavailable",
        "UNREACHABLE, DOWN, CONNECTED, 0,  unavailable",
        "UNREACHABLE, UP,   ISOLATED,  0,  unavailable",
        "unknown,     UP,   CONNECTED, 0,  available",
        "unknown,     UP,   CONNECTED, 4,  available",
        "unknown,     UP,   CONNECTED, 5,  available",
        "unknown,     UP,   CONNECTED, 6,  unavailable",
        "no SWIM,     UP,   CONNECTED, 0,  available",
        "no SWIM,     UP,   CONNECTED, 5,  available",
        "no SWIM,     UP,   CONNECTED, 6,  unavailable"
    })
    void availability_combines_the_swim_status_and_missing_heartbeats(
            String swim, Link link, Isolation isolation, int missingSeconds, String expected) {
        SwimFailureDetector detector = detector(swim.equals("no SWIM") ? Optional.empty() : Optional.of(access()));
        beat(detector, 20);
        stand(swim, link, isolation);

        boolean isAvailable = look(detector, missingSeconds);

        assertThat(isAvailable).isEqualTo(expected.equals("available"));
    }

    @Test
    void a_link_failure_persists_across_status_changes_until_a_heartbeat_arrives() {
        SwimFailureDetector detector = detector(Optional.of(access()));
        beat(detector, 20);
        stand("ALIVE", Link.DOWN, Isolation.CONNECTED);
        look(detector, 20);

        stand("SUSPECT", Link.UP, Isolation.CONNECTED);

        assertThat(look(detector, 1)).isFalse();
        detector.heartbeat();
        assertThat(look(detector, 1)).isTrue();
    }

    @Test
    void heartbeats_missed_during_a_local_stall_are_not_a_failure() {
        SwimFailureDetector detector = detector(Optional.of(access()));
        beat(detector, 20);
        stand("ALIVE", Link.UP, Isolation.CONNECTED);
        look(detector, 1);

        nowNanos += 60 * SECOND;

        assertThat(detector.isAvailable()).isTrue();
        assertThat(look(detector, 14)).isTrue();
        assertThat(look(detector, 1)).isFalse();
    }

    @Test
    void a_refutation_makes_an_unreachable_node_available_again() {
        SwimFailureDetector detector = detector(Optional.of(access()));
        beat(detector, 1);
        stand("UNREACHABLE", Link.UP, Isolation.CONNECTED);
        assertThat(detector.isAvailable()).isFalse();

        view.updateMember(ADDRESS, Optional.of(MemberState.alive(NODE, 1).aliveAt(2)));

        assertThat(detector.isAvailable()).isTrue();
    }

    @Test
    void uses_the_state_of_the_current_node_at_the_address() {
        SwimFailureDetector detector = detector(Optional.of(access()));
        beat(detector, 1);
        stand("UNREACHABLE", Link.UP, Isolation.CONNECTED);

        view.updateMember(ADDRESS, Optional.of(MemberState.alive(new NodeId("127.0.0.1", 7_001, 2), 5)));

        assertThat(detector.isAvailable()).isTrue();
    }

    @Test
    void a_new_uid_at_the_address_is_unavailable_until_it_answers_a_heartbeat() {
        SwimFailureDetector detector = detector(Optional.of(access()));
        stand("ALIVE", Link.UP, Isolation.CONNECTED);
        beat(detector, 1);

        view.updateMember(ADDRESS, Optional.of(MemberState.alive(new NodeId("127.0.0.1", 7_001, 2), 5)));
        assertThat(detector.isAvailable()).isFalse();

        beat(detector, 1);
        assertThat(detector.isAvailable()).isTrue();
    }

    @Test
    void accepts_every_sample_size_that_pekko_accepts() {
        Config large = ConfigFactory.parseString("max-sample-size = 20000")
                .withFallback(ConfigFactory.defaultReference().getConfig("pekko.cluster.failure-detector"));

        assertThat(new SwimFailureDetector(large, Optional::empty, () -> 0).isAvailable())
                .isTrue();
    }

    @Test
    void a_node_without_heartbeats_is_available_and_not_monitored() {
        SwimFailureDetector detector = detector(Optional.empty());

        assertThat(detector.isMonitoring()).isFalse();
        assertThat(look(detector, 60)).isTrue();
    }

    @Test
    void accepts_the_reduced_settings_of_the_cross_data_center_detector() {
        SwimFailureDetector detector = new SwimFailureDetector(
                ConfigFactory.defaultReference().getConfig("pekko.cluster.multi-data-center.failure-detector"),
                Optional::empty,
                () -> nowNanos);
        detector.setAddress("pekko://muster@127.0.0.1:7001");
        detector.heartbeat();

        assertThat(look(detector, 12)).isTrue();
        assertThat(look(detector, 12)).isFalse();
    }

    @Test
    void finds_swim_through_the_event_stream_even_if_created_before_it() {
        EventStream mine = new EventStream(null, false);
        SwimFailureDetector detector = new SwimFailureDetector(
                ConfigFactory.defaultReference().getConfig("pekko.cluster.failure-detector"), mine);
        detector.setAddress("pekko://muster@127.0.0.1:7001");
        detector.heartbeat();
        assertThat(detector.isAvailable()).isTrue();

        access().register(mine);
        stand("UNREACHABLE", Link.UP, Isolation.CONNECTED);

        assertThat(detector.isAvailable()).isFalse();
        assertThat(SwimAccess.find(new EventStream(null, false))).isEmpty();
        SwimAccess.unregister(mine);
        assertThat(SwimAccess.find(mine)).isEmpty();
    }

    private SwimAccess access() {
        return new SwimAccess(view, Duration.ofSeconds(15));
    }

    @Test
    void slow_heartbeats_do_not_delay_the_detection_of_a_broken_link() {
        SwimFailureDetector detector = detectorAfterSlowHeartbeats();

        assertThat(look(detector, 19)).isTrue();
        assertThat(look(detector, 1)).isFalse();
    }

    @Test
    void a_slow_heartbeat_that_is_overdue_is_reported_as_a_change() {
        SwimFailureDetector detector = detectorAfterSlowHeartbeats();
        AtomicInteger changes = new AtomicInteger();
        view.setChangeListener(changes::incrementAndGet);

        look(detector, 2);
        assertThat(changes).hasValue(0);
        look(detector, 1);
        assertThat(changes).hasValue(1);
    }

    private SwimFailureDetector detectorAfterSlowHeartbeats() {
        SwimFailureDetector detector = new SwimFailureDetector(
                ConfigFactory.parseString("heartbeat-interval = 2s, muster-slowdown = 4"),
                () -> Optional.of(access()),
                () -> nowNanos);
        detector.setAddress("pekko://muster@127.0.0.1:7001");
        stand("ALIVE", Link.UP, Isolation.CONNECTED);
        for (int beat = 0; beat < 20; beat++) {
            look(detector, 2);
            detector.heartbeat();
        }
        return detector;
    }

    private SwimFailureDetector detector(Optional<SwimAccess> access) {
        SwimFailureDetector detector = new SwimFailureDetector(
                ConfigFactory.defaultReference().getConfig("pekko.cluster.failure-detector"),
                () -> access,
                () -> nowNanos);
        detector.setAddress("pekko://muster@127.0.0.1:7001");
        return detector;
    }

    private void stand(String swim, Link link, Isolation isolation) {
        MemberState alive = MemberState.alive(NODE, 1);
        Optional<MemberState> fact = switch (swim) {
            case "ALIVE" -> Optional.of(alive);
            case "SUSPECT" -> Optional.of(alive.suspectedBy(SuspectingNodes.of(9)));
            case "UNREACHABLE" -> Optional.of(alive.asUnreachable());
            default -> Optional.empty();
        };
        view.updateMember(ADDRESS, fact);
        view.updateLink(NODE, link);
        view.updateIsolation(isolation);
    }

    private void beat(SwimFailureDetector detector, int times) {
        for (int beat = 0; beat < times; beat++) {
            nowNanos += beat == 0 ? 0 : SECOND;
            detector.heartbeat();
        }
    }

    /** Polls the detector every second, like Pekko's unreachable-nodes reaper, and returns the last result. */
    private boolean look(SwimFailureDetector detector, int seconds) {
        boolean isAvailable = detector.isAvailable();
        for (int second = 0; second < seconds; second++) {
            nowNanos += SECOND;
            isAvailable = detector.isAvailable();
        }
        return isAvailable;
    }
}
