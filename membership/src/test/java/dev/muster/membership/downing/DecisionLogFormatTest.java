package dev.muster.membership.downing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("extended")
class DecisionLogFormatTest {
    private static final NodeId ODD = new NodeId("fe80::1%eth 0,\n", 65_535, -1);

    /** Returns the decision that {@code strategy} makes on the first side of {@code sketch}. */
    static Decision decision(String sketch, Strategy strategy) {
        PartitionSketch drawn = PartitionSketch.of(sketch);
        NodeId self = drawn.sides().get(0).first();
        TreeSet<Accusation> accusations = new TreeSet<>();
        drawn.seenByFirst().unreachable().forEach(accused -> accusations.add(new Accusation(self, accused)));
        Picture picture =
                new Picture(drawn.census(), accusations, drawn.sides().get(0), new TreeMap<>(), Isolation.CONNECTED);
        Judgement judgement = Judgement.of(picture, strategy);
        return new Decision(
                self, Decision.Ground.SPLIT, List.copyOf(judgement.victims()), strategy, judgement, picture);
    }

    @Test
    void formats_a_decision_with_its_complete_view() {
        assertThat(DecisionLogFormat.format(decision("{A, B:web} | {C+}", new KeepMajority(""))))
                .isEqualTo("downing-decision/1 self=a:1#41 ground=SPLIT victims=c:1#43 strategy=keep-majority/"
                        + " verdict=DOWN_UNREACHABLE judged=c:1#43 spared="
                        + " members=a:1#41/UP/65,b:1#42/UP/66/web,c:1#43/JOINING/-"
                        + " accusations=a:1#41/c:1#43 seen=a:1#41,b:1#42 swim= isolation=CONNECTED");
    }

    @Test
    void every_strategy_and_name_round_trips_when_embedded_in_a_log_line() {
        for (Strategy strategy : List.of(
                new KeepMajority("a b/c,d=e"),
                new StaticQuorum(2, "ä"),
                new KeepOldest(KeepOldest.IfAlone.KEEP, ""),
                new KeepReferee(new ContactPoint("c", 1), 2),
                new DownAll(),
                new LeaseMajority("", Duration.ofMillis(1_500), Duration.ZERO))) {
            Decision plain = decision("{A:x, B-, C!} | {Dx, E~}", strategy);
            Picture seen = plain.picture();
            Picture odd = new Picture(
                    seen.census(),
                    seen.accusations(),
                    new TreeSet<>(List.of(ODD)),
                    new TreeMap<>(Map.of(ODD, Status.SUSPECT)),
                    Isolation.ISOLATED);
            Decision decision = new Decision(ODD, Decision.Ground.LOST, List.of(ODD), strategy, plain.judgement(), odd);

            String line = DecisionLogFormat.format(decision);

            assertThat(line).doesNotContain("\n");
            assertThat(DecisionLogFormat.parse("12:00 INFO [x] Downs: " + line)).contains(decision);
        }
    }

    @Test
    void a_line_without_a_decision_parses_as_empty() {
        assertThat(DecisionLogFormat.parse("12:00 INFO [a:1#41] is up")).isEmpty();
    }

    @ParameterizedTest(name = "{0} instead of {1}")
    @CsvSource({
        "ground=WHIM, ground=SPLIT, ground",
        "victims=c:1, victims=c:1#43, victims",
        "victims=c:99999#43, victims=c:1#43, victims",
        "members=a:1#41/UP, members=a:1#41/UP/65, members",
        "strategy=coin, strategy=keep-majority/, strategy",
        "isolation=CONN, isolation=CONNECTED, isolation",
        "seen=%zz:1#1, seen=a:1#41, seen",
        "nothing, seen=a:1#41, nothing"
    })
    void the_error_names_the_malformed_field(String damage, String field, String name) {
        String line = DecisionLogFormat.format(decision("{A, B} | {C}", new KeepMajority("")));

        assertThatThrownBy(() -> DecisionLogFormat.parse(line.replace(field, damage)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("malformed decision")
                .hasMessageContaining(name);
    }

    /** Truncates the line at a random position and changes one random character. No other exception may escape. */
    @Test
    void a_corrupted_line_either_parses_or_fails_as_malformed() {
        String line = DecisionLogFormat.format(decision("{A, B:web} | {C-}", new StaticQuorum(2, "")));
        SplittableRandom random = new SplittableRandom(1);
        for (int run = 0; run < 20_000; run++) {
            StringBuilder damaged = new StringBuilder(line);
            damaged.setCharAt(random.nextInt(line.length()), (char) random.nextInt(' ', 127));
            damaged.setLength(random.nextInt(line.length()) + 1);
            try {
                DecisionLogFormat.parse(damaged.toString());
            } catch (IllegalArgumentException damage) {
                assertThat(damage).as("run %d: %s", run, damaged).hasMessageStartingWith("malformed decision");
            }
        }
    }

    @Test
    void the_history_keeps_the_last_hundred_decisions() {
        DecisionHistory log = new DecisionHistory();
        Decision first = decision("{A} | {B}", new DownAll());
        Decision other = decision("{B} | {A}", new DownAll());
        log.add(first);
        for (int count = 0; count < DecisionHistory.CAPACITY; count++) {
            log.add(other);
        }

        assertThat(log.decisions()).hasSize(DecisionHistory.CAPACITY).containsOnly(other);
    }
}
