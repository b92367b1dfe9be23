package dev.muster.faults.nftables;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.Bandwidth;
import dev.muster.faults.link.LinkFaults;
import dev.muster.faults.link.LinkState;
import dev.muster.faults.link.LinkState.Passage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("extended")
class NftRuleBuilderTest {
    private static final NftRuleBuilder RULES = new NftRuleBuilder("muster_7_1", AddressBlock.forProcess(7));
    private static final NftRuleBuilder.Endpoint ONE = new NftRuleBuilder.Endpoint(1, "127.64.7.1");
    private static final NftRuleBuilder.Endpoint TWO = new NftRuleBuilder.Endpoint(2, "127.64.7.2");
    private static final LinkState CUT = LinkState.CLEAR.cut();

    @ParameterizedTest(name = "process {0} => {1}")
    @CsvSource({"1, 127.64.1.0/24", "256, 127.65.0.0/24", "32767, 127.191.255.0/24", "32768, 127.64.0.0/24"})
    void the_first_block_depends_on_the_process_id(long pid, String block) {
        assertThat(AddressBlock.forProcess(pid)).hasToString(block);
    }

    @Test
    void the_block_after_the_last_is_the_first() {
        assertThat(AddressBlock.forProcess(32_767).next()).isEqualTo(AddressBlock.forProcess(0));
    }

    @Test
    void acknowledgements_pass_a_cut_only_while_the_other_direction_is_open() {
        assertThat(RULES.updateLinkScript(ONE, TWO, CUT, LinkState.CLEAR))
                .contains(
                        "add rule ip muster_7_1 arriving_1_2 jump acknowledgement",
                        "add rule ip muster_7_1 arriving_1_2  counter name cut_1_2 drop");
        assertThat(RULES.updateLinkScript(ONE, TWO, CUT, CUT))
                .contains("arriving_1_2  counter name cut_1_2 drop", "arriving_2_1  counter name cut_2_1 drop")
                .doesNotContain("acknowledgement");
    }

    @Test
    void a_clear_link_has_empty_chains() {
        assertThat(RULES.updateLinkScript(ONE, TWO, LinkState.CLEAR, LinkState.CLEAR))
                .contains("flush chain ip muster_7_1 arriving_1_2", "flush chain ip muster_7_1 leaving_2_1")
                .doesNotContain("add rule");
    }

    @Test
    void the_bucket_fits_the_largest_packet_and_a_probability_never_rounds_to_zero() {
        LinkFaults faults = LinkFaults.NONE.withBandwidth(new Bandwidth(1, 1)).withLoss(1e-12);

        assertThat(RULES.updateLinkScript(ONE, TWO, new LinkState(Passage.OPEN, faults), LinkState.CLEAR))
                .contains("limit rate over 1 bytes/second burst 65999 bytes", "numgen random mod 1000000000 < 1 ");
    }

    @Test
    void delay_replay_and_reordering_are_unsupported() {
        assertThat(NftRuleBuilder.unsupportedReason(
                        LinkFaults.NONE.withLoss(0.1).withDuplication(0.1).withCorruption(0.1)))
                .isEmpty();
        assertThat(NftRuleBuilder.unsupportedReason(LinkFaults.quiet())).contains(NftRuleBuilder.NO_DELAY);
        assertThat(NftRuleBuilder.unsupportedReason(LinkFaults.NONE.withReplay(0.1)))
                .contains(NftRuleBuilder.NO_REPLAY);
        assertThat(NftRuleBuilder.unsupportedReason(
                        LinkFaults.NONE.withReordering(new dev.muster.faults.Reordering(0.1, 1))))
                .contains(NftRuleBuilder.NO_REORDERING);
    }
}
