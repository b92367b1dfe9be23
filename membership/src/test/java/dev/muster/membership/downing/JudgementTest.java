package dev.muster.membership.downing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.resolver.DowningHarness;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests downing of indirectly connected members. In the test data, {@code A>B} means that A cannot reach B. */
class JudgementTest {
    private static Judgement judge(String members, String links, String suspects, String gone) {
        Census census = PartitionSketch.of(members).census();
        SortedMap<NodeId, Status> statuses = new TreeMap<>();
        census.present().forEach(node -> statuses.put(node, Status.ALIVE));
        suspects.chars()
                .forEach(name -> statuses.put(PartitionSketch.node(String.valueOf((char) name)), Status.SUSPECT));
        gone.chars()
                .forEach(name -> statuses.put(PartitionSketch.node(String.valueOf((char) name)), Status.UNREACHABLE));
        Picture picture = new Picture(
                census, DowningHarness.links(links.split(" ", -1)), census.present(), statuses, Isolation.CONNECTED);
        return Judgement.of(picture, new KeepMajority(""));
    }

    @ParameterizedTest(name = "{0} with {1} => downs {2}")
    @CsvSource({
        // One faulty node cannot reach other members, or they cannot reach it.
        "'{A, B, C, D, E}',  C>A C>B C>D C>E,     C",
        "'{A, B, C, D, E}',  A>C B>C D>C E>C,     C",
        "'{A, B, C, D, E}',  A>C C>D,             C",
        // For a single broken link, prefer the member that only reports, then the youngest.
        "'{A, B, C}',        B>C,                 B",
        "'{A, B, C}',        B>C C>B,             C",
        // Prefer a member that is leaving anyway.
        "'{A, B-, C, D}',    C>B,                 B",
        "'{A, B-, C, D, E}', B>C C>D,             'B, C'",
    })
    void downs_the_fewest_members_that_cover_all_broken_links(String members, String links, String victims) {
        Judgement judgement = judge(members, links, "", "");

        assertThat(judgement.verdict()).isEqualTo(Verdict.DOWN_UNREACHABLE);
        assertThat(PartitionSketch.names(judgement.victims())).isEqualTo(victims);
    }

    @Test
    void a_ring_of_five_broken_links_downs_no_member() {
        Judgement judgement = judge("{A, B, C, D, E}", "A>B B>C C>D D>E E>A", "", "");

        assertThat(judgement.verdict()).isEqualTo(Verdict.KEEP_ALL);
        assertThat(judgement.victims()).isEmpty();
        assertThat(judgement.spared()).hasSize(3);
    }

    @Test
    void downs_an_unreachable_member_and_one_end_of_a_separate_broken_link() {
        assertThat(PartitionSketch.names(
                        judge("{A, B, C, D, E}", "A>E B>E C>D", "", "E").victims()))
                .isEqualTo("C, E");
    }

    @Test
    void downs_the_end_of_a_broken_link_that_swim_suspects() {
        assertThat(PartitionSketch.names(judge("{A, B, C, D}", "A>B", "B", "").victims()))
                .isEqualTo("B");
    }

    @Test
    void ignores_reports_by_downed_members_and_reports_about_exiting_members() {
        Judgement judgement = judge("{A, B, Cx, D!}", "C>B A>D", "", "BD");

        assertThat(judgement).isEqualTo(judge("{A, B, Cx, D!}", "C>A", "", ""));
        assertThat(judgement.verdict()).isEqualTo(Verdict.KEEP_ALL);
    }
}
