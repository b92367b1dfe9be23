package dev.muster.persistence.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.RecordFlags;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ClusterRecordColumnsTest {
    private static final NodeId VOTER = new NodeId("a", 1, 1);
    private static final NodeId FORMER = new NodeId("b", 2, 2);
    private static final NodeId CHALLENGER = new NodeId("c", 3, 3);
    private static final ClusterRecord RECORD =
            ClusterRecord.NONE.next(7, new TreeSet<>(List.of(VOTER)), List.of(FORMER));

    /** The flag with which bd94942b2 records that {@link #VOTER} answers challenges. */
    private static final String ANSWERING = "0.0.0.0:1#9e3779b97f4a7c15";

    @Test
    void the_stored_form_is_stable() {
        ClusterRecord challenged = RecordFlags.withChallenge(RECORD, CHALLENGER.uid());

        assertThat(ClusterRecordColumns.removed(RECORD)).isEqualTo("extensions=AQA:1#0,b:2#2");
        assertThat(parse("extensions=AQA:1#0,b:2#2")).isEqualTo(RECORD);
        assertThat(ClusterRecordColumns.removed(challenged)).isEqualTo("extensions=AQEDCAAAAAAAAAAD:1#0,b:2#2");
    }

    @Test
    void the_flags_of_an_earlier_release_are_not_former_members() {
        ClusterRecord record = parse("b:2#2," + ANSWERING + ",0.0.0.0:2#3");

        assertThat(record.out()).containsExactly(FORMER);
        assertThat(RecordFlags.isAnswering(record)).isTrue();
        assertThat(RecordFlags.challenger(record)).isEqualTo(CHALLENGER.uid());
    }

    @Test
    void an_earlier_release_answers_no_challenge_if_its_flag_is_missing_or_is_about_other_voters() {
        assertThat(RecordFlags.isAnswering(parse(""))).isFalse();
        assertThat(RecordFlags.isAnswering(parse("b:2#2,0.0.0.0:1#5"))).isFalse();
    }

    @Test
    void a_cluster_of_an_earlier_release_is_challenged_in_its_own_form() {
        ClusterRecord challenged = RecordFlags.challenge(parse("b:2#2," + ANSWERING), CHALLENGER);

        assertThat(ClusterRecordColumns.removed(challenged)).isEqualTo("b:2#2," + ANSWERING + ",0.0.0.0:2#3");
    }

    @Test
    void a_cluster_of_an_earlier_release_is_recognized_behind_extensions_that_it_has_carried_along() {
        assertThat(parse("extensions=AQA:1#0,b:2#2," + ANSWERING))
                .isEqualTo(RecordFlags.ofEarlierRelease(RECORD, true));
    }

    @Test
    void an_earlier_release_can_parse_the_longest_record_and_so_finds_that_it_was_replaced() {
        ClusterRecord longest =
                RecordFlags.challenge(RECORD.next(7, RECORD.voters(), Collections.nCopies(600, FORMER)), CHALLENGER);

        assertThat(NodeListFormat.parse(ClusterRecordColumns.removed(longest))).hasSizeLessThanOrEqualTo(500);
    }

    @Test
    void an_unknown_required_extension_is_refused() {
        String removed =
                ClusterRecordColumns.removed(RECORD.withExtensions(Extensions.of(Extension.required(99, out -> {}))));

        assertThatThrownBy(() -> parse(removed)).hasMessageContainingAll("cluster record", "newer release of Muster");
    }

    private static ClusterRecord parse(String removed) {
        return ClusterRecordColumns.parse(1, 7, "a:1#1", removed);
    }
}
