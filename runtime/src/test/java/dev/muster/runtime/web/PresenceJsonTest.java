package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.Presence.Cause;
import dev.muster.crdt.Presence.Change;
import dev.muster.crdt.Presence.Diff;
import dev.muster.crdt.Presence.Entry;
import dev.muster.membership.NodeId;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PresenceJsonTest {
    private static final NodeId NODE = new NodeId("host", 1, 1);
    private static final Entry PHONE = new Entry("ann", "1-1", NODE, Map.of("device", "phone", "phx_ref", "mine"));
    private static final Entry DESK = new Entry("ann", "1-2", NODE, Map.of());
    private static final Entry BOB = new Entry("\"bob\"", "1-3", NODE, Map.of());

    @Test
    void the_sessions_of_a_key_are_written_as_its_metas() {
        assertThat(PresenceJson.state(List.of(PHONE, BOB, DESK))).isEqualTo("""
                        {"\\"bob\\"":{"metas":[{"phx_ref":"1-3"}]},\
                        "ann":{"metas":[{"phx_ref":"1-1","device":"phone"},{"phx_ref":"1-2"}]}}""");
    }

    @Test
    void an_update_is_a_join_with_the_same_reference_and_no_leave() {
        Diff diff = new Diff(
                List.of(new Change(PHONE, Cause.UPDATED)),
                List.of(new Change(PHONE, Cause.UPDATED), new Change(DESK, Cause.LEFT)));

        assertThat(PresenceJson.diff(diff)).isEqualTo("""
                        {"joins":{"ann":{"metas":[{"phx_ref":"1-1","device":"phone"}]}},\
                        "leaves":{"ann":{"metas":[{"phx_ref":"1-2"}]}}}""");
    }
}
