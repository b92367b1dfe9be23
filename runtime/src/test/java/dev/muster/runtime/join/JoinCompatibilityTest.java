package dev.muster.runtime.join;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameWriter;
import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class JoinCompatibilityTest {
    private static final int BYTES_FROM_MARKER_STATUS = 5;
    private static final DowningSettingValues NO_SETTINGS = new DowningSettingValues(new TreeMap<>());
    private static final Hello.Response OWN = response("demo", "h1", List.of("Counter/add", "Counter/get"), 256);

    private static ExtendedActorSystem system;

    @BeforeAll
    static void start() {
        system = (ExtendedActorSystem) ActorSystem.create("hello");
    }

    @AfterAll
    static void stop() {
        system.terminate();
    }

    @Test
    void identical_nodes_are_compatible() {
        assertThat(findIncompatibility("a:1", OWN, OWN)).isEmpty();
    }

    @Test
    void reports_a_different_cluster_name() {
        Hello.Response theirs = response("shop", "h2", List.of(), 1);

        assertThat(findIncompatibility("a:1", OWN, theirs))
                .hasValue("seed a:1 belongs to the cluster 'shop', but this node belongs to 'demo'; correct "
                        + "the cluster name, or use seeds of this node's own cluster");
    }

    @Test
    void an_old_version_is_reported_before_any_other_conflict() {
        Hello.Response theirs = withVersion(3, response("demo", "h2", List.of("Counter/get", "Counter/set"), 64));

        assertThat(findIncompatibility("a:1", OWN, theirs)).hasValue(UpgradeGuard.describeOldNode("the node a:1"));
    }

    @Test
    void releases_are_compatible_unless_their_protocols_conflict() {
        Hello.Response own = response("demo", "h1", List.of("Counter request Add(by: long) -> long"), 256);
        Hello.Response more = response(
                "demo", "h2", List.of("Counter request Add(by: long) -> long", "Counter request Get() -> long"), 256);
        Hello.Response other = response("demo", "h3", List.of("Counter request Add(by: UUID) -> long"), 256);

        assertThat(findIncompatibility("a:1", own, more)).isEmpty();
        assertThat(findIncompatibility("a:1", own, other))
                .hasValue(
                        "seed a:1 runs a release that is incompatible with this one: Counter: component by of"
                                + " the request Add is written as UUID and read as long; give the new request a name of its own");
    }

    @Test
    void reports_a_different_number_of_shards() {
        Hello.Response theirs = response("demo", "h1", OWN.protocolSummary().lines(), 64);

        assertThat(findIncompatibility("a:1", OWN, theirs))
                .hasValue(
                        "seed a:1 has 64 shards, but this node has 256; set muster.shards to the same number on all nodes");
    }

    @Test
    void reports_a_downing_setting_that_differs() throws Exception {
        Hello.Response lan = answerWith("muster.profile = lan, muster.downing.profile = lan");
        Hello.Response local = answerWith("muster.downing.profile = local");
        Hello.Response oldest = answerWith("muster.downing.strategy = keep-oldest");

        assertThat(roundTrip(lan)).isEqualTo(lan);
        assertThat(findIncompatibility("a:1", lan, lan)).isEmpty();
        assertThat(findIncompatibility("a:1", lan, OWN))
                .as("a release without these keys")
                .isEmpty();
        assertThat(findIncompatibility("a:1", local, lan))
                .hasValue("seed a:1 has muster.downing.profile = lan, but this node has local; set "
                        + "muster.profile, from which it is derived, to the same value on all nodes, "
                        + "because it determines which side of a partition survives");
        assertThat(findIncompatibility("a:1", lan, oldest))
                .hasValue("seed a:1 has muster.downing.strategy = keep-oldest, but this node has "
                        + "keep-majority; set it to the same value on all nodes, because it determines "
                        + "which side of a partition survives");
    }

    private static Hello.Response answerWith(String settings) {
        Config config = ConfigFactory.parseString("muster.downing.profile = lan, " + settings)
                .withFallback(ConfigFactory.defaultReference());
        return new Hello.Response(
                "demo",
                OWN.protocolSummary(),
                256,
                Hello.JournalIdentity.NONE,
                Hello.VERSION,
                Hello.MarkerStatus.NONE,
                DowningSettingValues.fromConfig(config));
    }

    @Test
    void a_hello_round_trips_and_malformed_bytes_are_detected() throws Exception {
        HelloSerializer serializer = new HelloSerializer(system);
        byte[] frame = serializer.toBinary(OWN);

        assertThat(serializer.fromBinary(frame, serializer.manifest(OWN))).isEqualTo(OWN);
        Hello.Request request = new Hello.Request(Hello.VERSION, "a mark");
        assertThat(serializer.fromBinary(serializer.toBinary(request), serializer.manifest(request)))
                .isEqualTo(request);
        for (int length = 0; length < frame.length; length++) {
            byte[] cut = Arrays.copyOf(frame, length);
            assertThat(serializer.fromBinary(cut, "a"))
                    .as("cut to %d bytes", cut.length)
                    .isInstanceOf(Hello.Unreadable.class);
        }
        Random random = new Random(7);
        for (int i = 0; i < 2_000; i++) {
            byte[] noise = new byte[random.nextInt(64)];
            random.nextBytes(noise);
            readNoise(serializer, noise);
        }
    }

    @Test
    void reports_a_different_journal_with_both_directories() {
        Hello.Response here = answerWith(new Hello.JournalIdentity("aa", "/one/muster-data"));
        Hello.Response there = answerWith(new Hello.JournalIdentity("bb", "/two/muster-data"));

        assertThat(findIncompatibility("a:1", here, here)).isEmpty();
        assertThat(findIncompatibility("a:1", here, there))
                .hasValue("seed a:1 keeps its events in the journal /two/muster-data (identity bb), "
                        + "but this node in /one/muster-data (identity aa), so an entity that moves "
                        + "would lose acknowledged writes; use one store");
    }

    @Test
    void reports_a_copied_journal_with_both_directories() {
        Hello.Response here = answerWith(new Hello.JournalIdentity("aa", "/one/muster-data"));
        Hello.Response there = answerWith(new Hello.JournalIdentity("aa", "/two/muster-data"));

        assertThat(findIncompatibility("a:1", here, there)).isEmpty();
        assertThat(findIncompatibility("a:1", here, there.withMarkerStatus(Hello.MarkerStatus.UNCLEAR)))
                .isEmpty();
        assertThat(findIncompatibility("a:1", here, there.withMarkerStatus(Hello.MarkerStatus.MISSING)))
                .hasValue("seed a:1 keeps its events in the journal /two/muster-data, but this node in "
                        + "/one/muster-data, and one of them is a copy of the other, so an entity that "
                        + "moves would lose acknowledged writes; use one store");
    }

    /** The messages of the first release are a prefix of the current ones. */
    @Test
    void the_hellos_of_the_first_release_are_recognized() throws Exception {
        HelloSerializer serializer = new HelloSerializer(system);
        byte[] answer = serializer.toBinary(withVersion(1, OWN));
        byte[] firstAnswer = Arrays.copyOf(answer, answer.length - BYTES_FROM_MARKER_STATUS);

        assertThat(serializer.fromBinary(firstAnswer, "a")).isEqualTo(withVersion(1, OWN));
        assertThat(serializer.fromBinary(new byte[] {1}, "q")).isEqualTo(new Hello.Request(1, ""));
    }

    @Test
    void an_unknown_optional_extension_is_skipped() throws Exception {
        HelloSerializer serializer = new HelloSerializer(system);
        Hello.Request request = new Hello.Request(Hello.VERSION, "a mark");
        Extension unknown = Extension.optional(7, content -> content.writeString("new"));

        assertThat(serializer.fromBinary(encodeWith(OWN, unknown), "a")).isEqualTo(OWN);
        assertThat(serializer.fromBinary(encodeWith(request, unknown), "q")).isEqualTo(request);
    }

    @Test
    void an_unknown_required_extension_is_refused() throws Exception {
        byte[] answer = encodeWith(OWN, Extension.required(7, content -> content.writeString("new")));

        assertThat(new HelloSerializer(system).fromBinary(answer, "a")).isInstanceOf(Hello.Unreadable.class);
    }

    /** Replaces the last byte of the frame, which is its empty block of extensions. */
    private static byte[] encodeWith(Hello hello, Extension extension) {
        byte[] frame = new HelloSerializer(system).toBinary(hello);
        FrameWriter block = new FrameWriter(Hello.VERSION);
        Extensions.of(extension).write(block);
        return ByteBuffer.allocate(frame.length - 1 + block.size() - 1)
                .put(frame, 0, frame.length - 1)
                .put(block.toBytes(), 1, block.size() - 1)
                .array();
    }

    @Test
    void an_unknown_marker_status_from_a_later_release_causes_a_retry() throws Exception {
        byte[] answer = new HelloSerializer(system).toBinary(OWN);
        answer[answer.length - BYTES_FROM_MARKER_STATUS] = 77;

        assertThat(new HelloSerializer(system).fromBinary(answer, "a"))
                .isEqualTo(OWN.withMarkerStatus(Hello.MarkerStatus.UNCLEAR));
    }

    @Test
    void an_enum_of_251_long_constants_round_trips_and_a_difference_at_its_end_is_found() throws Exception {
        String constants = IntStream.range(0, 251)
                .mapToObj("A_CONSTANT_WITH_QUITE_A_LONG_NAME_%03d"::formatted)
                .collect(Collectors.joining(","));
        Hello.Response own = response("demo", "h1", List.of("Paint.Colour enum " + constants), 256);
        Hello.Response more = response("demo", "h2", List.of("Paint.Colour enum " + constants + ",LAST"), 256);

        assertThat(roundTrip(more)).isEqualTo(more);
        assertThat(more.protocolSummary().lines())
                .isNotEqualTo(own.protocolSummary().lines());
    }

    @Test
    void a_table_larger_than_a_frame_is_truncated_at_its_end() throws Exception {
        List<String> table = IntStream.range(0, 2_000)
                .mapToObj(i -> "Message%05d ".formatted(i) + "\u00e4\ud83d\ude00".repeat(1_000))
                .toList();
        Hello.Response other = response("demo", "h2", table, 256);

        assertThat(new HelloSerializer(system).toBinary(other)).hasSizeLessThan(200_000);
        assertThat(roundTrip(other)).isEqualTo(other);
        assertThat(other.protocolSummary().isComplete()).isFalse();
    }

    @Test
    void an_unreadable_response_has_its_own_error_message() throws Exception {
        Object answer = new HelloSerializer(system).fromBinary(new byte[] {1, 4, 'd'}, "a");

        assertThat(JoinHandshake.describeUnreadableResponse("a:1", (Hello.Unreadable) answer))
                .startsWith("seed a:1 answered, but this node cannot read its answer (")
                .endsWith("); it probably runs another version of Muster: run the same version on all nodes");
    }

    private static Object roundTrip(Hello hello) throws NotSerializableException {
        HelloSerializer serializer = new HelloSerializer(system);
        return serializer.fromBinary(serializer.toBinary(hello), serializer.manifest(hello));
    }

    private static Hello.Response response(String cluster, String hash, List<String> table, int shards) {
        return new Hello.Response(
                cluster,
                ProtocolExcerpt.of(hash, table),
                shards,
                Hello.JournalIdentity.NONE,
                Hello.VERSION,
                Hello.MarkerStatus.NONE,
                NO_SETTINGS);
    }

    private static Hello.Response withVersion(int version, Hello.Response response) {
        return new Hello.Response(
                response.clusterName(),
                response.protocolSummary(),
                response.shards(),
                response.journalIdentity(),
                version,
                response.markerStatus(),
                response.settings());
    }

    private static Hello.Response answerWith(Hello.JournalIdentity journalIdentity) {
        return new Hello.Response(
                "demo",
                OWN.protocolSummary(),
                256,
                journalIdentity,
                Hello.VERSION,
                Hello.MarkerStatus.FOUND,
                NO_SETTINGS);
    }

    /** Random bytes can happen to be a valid frame, so they must decode to either a response or {@code Unreadable}. */
    private static void readNoise(HelloSerializer serializer, byte[] noise) throws NotSerializableException {
        assertThat(serializer.fromBinary(noise, "a")).isInstanceOfAny(Hello.Response.class, Hello.Unreadable.class);
    }

    private static Optional<String> findIncompatibility(String seed, Hello.Response local, Hello.Response remote) {
        return JoinCompatibility.findIncompatibility(seed, local, remote, "use one store");
    }

    @Test
    void nodes_run_different_applications_only_if_both_have_their_own_types_and_share_none() {
        Hello.ProtocolSummary shop = summaryWithTypes("Cart", "muster-lock");

        assertThat(JoinCompatibility.findOtherApplication(shop, summaryWithTypes("Seat", "muster-lock")))
                .isPresent();
        assertThat(JoinCompatibility.findOtherApplication(shop, summaryWithTypes("Seat", "Cart")))
                .isEmpty();
        assertThat(JoinCompatibility.findOtherApplication(shop, summaryWithTypes("muster-topic")))
                .isEmpty();
    }

    private static Hello.ProtocolSummary summaryWithTypes(String... names) {
        return new Hello.ProtocolSummary(
                "any",
                Stream.of(names).map(name -> name + " request Get() -> String").toList(),
                true);
    }
}
