package dev.muster.runtime.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.MembershipEvent;
import dev.muster.runtime.admin.AdminViews;
import dev.muster.runtime.feature.ConsoleSection;
import dev.muster.runtime.timeline.Event;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartsTest {
    @Test
    void lists_this_node_and_the_unhealthy_ones_out_of_a_thousand_members() {
        List<AdminViews.MemberRow> members = IntStream.range(0, 1000)
                .mapToObj(number -> new AdminViews.MemberRow(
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

        assertThat(ClusterSection.selectMembersToShow(members))
                .hasSize(ClusterSection.MAX_MEMBERS)
                .extracting(AdminViews.MemberRow::address)
                .startsWith("n700", "n800", "n999", "n0");
    }

    @Test
    void lists_the_largest_shard_owners_and_sums_up_the_others() {
        List<ShardsSection.Owner> owners = IntStream.range(0, 10)
                .mapToObj(number -> new ShardsSection.Owner("n" + number, number))
                .toList();

        ShardsSection.TypeOwnership typeOwnership = ShardsSection.summarizeType("Cart", owners);

        assertThat(typeOwnership.owners())
                .extracting(ShardsSection.Owner::shards)
                .containsExactly(4, 5, 6, 7, 8, 9);
        assertThat(typeOwnership.otherOwners()).isEqualTo(3);
        assertThat(typeOwnership.otherShards()).isEqualTo(6);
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
    void only_built_in_events_are_shown_without_the_token(String kind, String text, int shown) {
        RecentEvents open = withoutUserData(kind, text);

        assertThat(open.events()).hasSize(shown);
        assertThat(open.withheld()).isEqualTo(1 - shown);
    }

    @Test
    void every_membership_event_counts_as_built_in() {
        assertThat(MembershipEvent.class.getPermittedSubclasses()).allSatisfy(kind -> {
            String words =
                    kind.getSimpleName().replaceAll("(?<=.)(?=[A-Z])", " ").toLowerCase(Locale.ROOT);

            assertThat(withoutUserData("member", "a:1 " + words).events()).hasSize(1);
        });
    }

    @Test
    void truncation_does_not_split_a_surrogate_pair() {
        String before = "x".repeat(ConsoleSection.MAX_TEXT_LENGTH - 1);

        assertThat(ConsoleSection.truncate(before + "y")).isEqualTo(before + "y");
        assertThat(ConsoleSection.truncate(before + "yz")).isEqualTo(before + "y…");
        assertThat(ConsoleSection.truncate(before + "😀")).isEqualTo(before + "…");
    }

    private static RecentEvents withoutUserData(String kind, String text) {
        return RecentEvents.of(List.of(new Event(1, Instant.EPOCH, kind, text))).withoutUserData();
    }
}
