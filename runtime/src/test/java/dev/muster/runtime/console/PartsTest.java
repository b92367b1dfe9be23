package dev.muster.runtime.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.MembershipEvent;
import dev.muster.runtime.admin.Views;
import dev.muster.runtime.timeline.Event;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartsTest {
    @Test
    void of_a_thousand_members_this_node_and_those_in_trouble_are_listed() {
        List<Views.MemberRow> members = IntStream.range(0, 1000)
                .mapToObj(number -> new Views.MemberRow(
                        "n" + number,
                        "1",
                        "up",
                        number != 999,
                        number == 700,
                        List.of(),
                        "alive",
                        number == 800 ? "down" : "up",
                        0,
                        1.0))
                .toList();

        assertThat(ClusterPart.listed(members))
                .hasSize(ClusterPart.MOST_MEMBERS)
                .extracting(Views.MemberRow::address)
                .startsWith("n700", "n800", "n999", "n0");
    }

    @Test
    void of_many_owners_the_largest_are_listed_and_the_others_summed() {
        SortedMap<String, Integer> owners = new TreeMap<>();
        IntStream.range(0, 10).forEach(number -> owners.put("n" + number, number));

        ShardsPart.Type type = ShardsPart.type("Cart", owners);

        assertThat(type.owners()).extracting(ShardsPart.Owner::shards).containsExactly(4, 5, 6, 7, 8, 9);
        assertThat(type.otherOwners()).isEqualTo(3);
        assertThat(type.otherShards()).isEqualTo(6);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "member  | shop-0.shop:7355 link down                    | 1",
                "member  | [::1]:7355 up                                 | 1",
                "shard   | this node hosts 3 shards of Cart, before 0    | 1",
                "downing | a:1 downed b:2, as so. It reached 2 of 3 members. | 1",
                "member  | ann joined                                    | 0",
                "member  | 10.0.0.5:7355 joined as ann                   | 0",
                "login   | 10.0.0.5:7355 joined                          | 0",
                "shard   | ann has a shard                               | 0"
            })
    void without_the_token_only_the_nodes_own_events_are_shown(String kind, String text, int shown) {
        RecentEvents open = withoutUserData(kind, text);

        assertThat(open.events()).hasSize(shown);
        assertThat(open.withheld()).isEqualTo(1 - shown);
    }

    @Test
    void every_event_of_membership_is_the_nodes_own() {
        assertThat(MembershipEvent.class.getPermittedSubclasses()).allSatisfy(kind -> {
            String words =
                    kind.getSimpleName().replaceAll("(?<=.)(?=[A-Z])", " ").toLowerCase(Locale.ROOT);

            assertThat(withoutUserData("member", "a:1 " + words).events()).hasSize(1);
        });
    }

    @Test
    void a_long_text_is_clipped_between_characters() {
        String before = "x".repeat(Part.LONGEST_TEXT - 1);

        assertThat(Part.clipped(before + "y")).isEqualTo(before + "y");
        assertThat(Part.clipped(before + "yz")).isEqualTo(before + "y…");
        assertThat(Part.clipped(before + "😀")).isEqualTo(before + "…");
    }

    private static RecentEvents withoutUserData(String kind, String text) {
        return RecentEvents.of(List.of(new Event(1, Instant.EPOCH, kind, text))).withoutUserData();
    }
}
