package dev.muster.faults.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.faults.Bandwidth;
import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.Links;
import dev.muster.faults.Reordering;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class ActiveFaultsTest {
    private static final List<String> NAMES = List.of("n1", "n2", "n3");
    private static final long SECOND = 1_000_000_000;
    private static final Direction THERE = new Direction("n1", "n2");
    private static final Direction BACK = THERE.reversed();

    private final SplittableRandom chance = new SplittableRandom(1);
    private final ActiveFaults active = new ActiveFaults();

    private ActiveFaults.Handle begin(String effect) {
        return begin(active, effect);
    }

    private ActiveFaults.Handle begin(ActiveFaults faults, String effect) {
        return faults.begin(effect(effect), chance);
    }

    private static Effect effect(String text) {
        return FaultPlan.parse("0s " + text + " 1s").faults().get(0).effect();
    }

    private static LinkState open(LinkFaults faults) {
        return new LinkState(LinkState.Passage.OPEN, faults);
    }

    @Test
    void without_faults_all_directions_are_clear() {
        assertThat(active.states(NAMES))
                .hasSize(6)
                .allSatisfy((direction, state) -> assertThat(state).isEqualTo(LinkState.CLEAR));
        assertThat(active.changes(NAMES)).isEmpty();
    }

    @Test
    void a_cut_of_one_direction_leaves_the_other_open() {
        begin("cut n1>n2");

        assertThat(active.state(THERE)).isEqualTo(LinkState.CLEAR.cut());
        assertThat(active.state(BACK)).isEqualTo(LinkState.CLEAR);
    }

    @Test
    void a_direction_that_two_faults_cut_is_open_when_both_have_ended() {
        ActiveFaults.Handle partition = begin("partition n1|n2,n3");
        ActiveFaults.Handle cut = begin("cut n1>n2");

        active.end(partition);
        assertThat(active.state(THERE).isCut()).isTrue();
        assertThat(active.state(BACK).isCut()).isFalse();
        active.end(cut);
        assertThat(active.state(THERE)).isEqualTo(LinkState.CLEAR);
    }

    @Test
    void faults_on_one_direction_override_faults_on_all_links_in_any_order() {
        ActiveFaults.Handle here = begin("loss 0.5 n1>n2");
        begin("loss 0.1 all");
        begin("duplication 0.2 all");

        assertThat(active.state(THERE))
                .isEqualTo(open(LinkFaults.NONE.withLoss(0.5).withDuplication(0.2)));
        assertThat(active.state(BACK))
                .isEqualTo(open(LinkFaults.NONE.withLoss(0.1).withDuplication(0.2)));
        assertThat(active.special()).containsExactly(THERE);

        active.end(here);
        assertThat(active.state(THERE)).isEqualTo(active.state(BACK));
        assertThat(active.special()).isEmpty();
    }

    @Test
    void a_later_fault_overrides_an_earlier_one_until_it_ends() {
        begin("loss 0.5 all");
        ActiveFaults.Handle later = begin("loss 0.1 all");

        assertThat(active.faultsOfAll()).isEqualTo(LinkFaults.NONE.withLoss(0.1));
        active.end(later);
        assertThat(active.faultsOfAll()).isEqualTo(LinkFaults.NONE.withLoss(0.5));
    }

    @Test
    void every_kind_of_link_fault_applies_on_top_of_the_baseline() {
        LinkFaults usual = LinkFaults.quiet();
        ActiveFaults faults = new ActiveFaults(usual);
        begin(faults, "corruption 0.1 all");
        begin(faults, "reordering 0.2 by=1s all");
        begin(faults, "replay 0.3 all");
        begin(faults, "bandwidth 1000 queue=2000 all");

        assertThat(faults.state(THERE).faults())
                .isEqualTo(usual.withCorruption(0.1)
                        .withReordering(new Reordering(0.2, SECOND))
                        .withReplay(0.3)
                        .withBandwidth(new Bandwidth(1_000, 2_000)));
    }

    @Test
    void changes_reports_only_what_changed_since_the_last_call() {
        ActiveFaults.Handle cut = begin("cut n1>n2,n3");
        assertThat(active.changes(List.of("n1", "n2"))).containsOnlyKeys(THERE);
        assertThat(active.changes(List.of("n1", "n2"))).isEmpty();
        assertThat(active.changes(NAMES)).containsOnlyKeys(new Direction("n1", "n3"));

        active.end(cut);
        ActiveFaults.Handle other = begin("cut n1>n2");
        assertThat(active.changes(NAMES).toString()).isEqualTo("{n1>n3=" + LinkState.CLEAR + "}");

        active.end(other);
        assertThat(active.changes(NAMES).toString()).isEqualTo("{n1>n2=" + LinkState.CLEAR + "}");
    }

    @Test
    void a_node_that_two_faults_crash_is_down_until_both_have_ended() {
        ActiveFaults.Handle one = begin("crash n1");
        ActiveFaults.Handle other = begin("crash n1");
        begin("crash n2");
        begin("disk-full all");

        active.end(one);
        assertThat(active.isOn(FaultKind.CRASH, "n1")).isTrue();
        active.end(other);
        assertThat(active.isOn(FaultKind.CRASH, "n1")).isFalse();
        assertThat(active.isOn(FaultKind.CRASH, "n2")).isTrue();
        assertThat(active.isOn(FaultKind.PAUSE, "n2")).isFalse();
        assertThat(active.isOn(FaultKind.DISK_FULL, "n1")).isTrue();
        assertThat(active.effects()).extracting(Effect::toString).containsExactly("crash n2", "disk-full all");
    }

    @Test
    void an_instantaneous_fault_cannot_begin_and_an_ended_fault_cannot_end_again() {
        assertThatThrownBy(() -> active.begin(new Effect.Restart("n1"), chance))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("effect must have a duration, was [restart n1]");

        ActiveFaults.Handle cut = begin("cut n1>n2");
        active.end(cut);
        assertThatThrownBy(() -> active.end(cut))
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("The fault [cut n1>n2] is not active");
    }

    @Test
    void a_rejection_overrides_silent_cuts_until_it_ends() {
        begin("cut n1>n2");
        ActiveFaults.Handle firewall = begin("reject n1|n2");
        begin("cut n2>n1");
        assertThat(List.of(active.state(THERE), active.state(BACK))).allMatch(LinkState::isRejecting);

        active.end(firewall);

        assertThat(List.of(active.state(THERE), active.state(BACK))).containsOnly(LinkState.CLEAR.cut());
    }

    @Test
    void changes_add_up_to_the_states_and_all_links_clear_when_faults_end_in_any_order() {
        for (int seed = 0; seed < 300; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            ActiveFaults faults = new ActiveFaults();
            TreeMap<Direction, LinkState> seen = new TreeMap<>(faults.states(NAMES));
            List<ActiveFaults.Handle> handles = new ArrayList<>();
            List<Fault> left =
                    new ArrayList<>(FaultPlan.random(seed, NAMES, 60 * SECOND).faults());
            left.removeIf(fault -> fault.effect().kind().isInstant());

            while (!left.isEmpty() || !handles.isEmpty()) {
                if (!left.isEmpty() && random.nextBoolean()) {
                    handles.add(faults.begin(left.remove(0).effect(), random));
                } else if (!handles.isEmpty()) {
                    faults.end(handles.remove(random.nextInt(handles.size())));
                }
                seen.putAll(faults.changes(NAMES));
                assertThat(seen).as("seed %d", seed).isEqualTo(faults.states(NAMES));
            }

            assertThat(seen).as("seed %d", seed).isEqualTo(new ActiveFaults().states(NAMES));
        }
    }

    @Test
    void a_proxy_restart_refuses_both_directions_of_its_node_and_overrides_a_cut() {
        SplittableRandom random = new SplittableRandom(1);
        ActiveFaults.Handle restart = active.begin(new Effect.ProxyRestart("n1"), random);
        active.begin(new Effect.OneWay(Links.of("n1", "n2")), random);

        assertThat(active.state(new Direction("n1", "n2")).passage()).isEqualTo(LinkState.Passage.PROXY_DOWN);
        assertThat(active.state(new Direction("n3", "n1")).passage()).isEqualTo(LinkState.Passage.PROXY_DOWN);
        assertThat(active.state(new Direction("n2", "n3"))).isEqualTo(LinkState.CLEAR);

        active.end(restart);
        assertThat(active.state(new Direction("n1", "n2")).passage()).isEqualTo(LinkState.Passage.CUT);
    }
}
