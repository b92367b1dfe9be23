package dev.muster.runtime.shutdown;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DecisionText;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProcessEndTest {
    /** As the second of two nodes logs it when the first was killed. */
    private static final String LOST = "downing-decision/1 self=b:2#2 ground=LOST victims=b:2#2 strategy=keep-majority/"
            + " verdict=DOWN_REACHABLE judged= spared= members=a:1#1/UP/1/dc-default,b:2#2/UP/2/dc-default"
            + " accusations=b:2#2/a:1#1 seen=b:2#2 swim=a:1#1/SUSPECT,b:2#2/ALIVE isolation=ISOLATED";

    @Test
    void a_node_says_that_the_cluster_has_gone_on_only_if_others_have_removed_it() {
        assertThat(ProcessEnd.whyDowned(List.of())).isEqualTo("the cluster has gone on without this node");
        assertThat(ProcessEnd.whyDowned(List.of(decision(LOST.replace("LOST", "REMOVED")))))
                .isEqualTo("the cluster has gone on without this node");
        assertThat(ProcessEnd.whyDowned(List.of(decision(LOST))))
                .isEqualTo("this node has ended, as it reached too few members of its cluster to go on");
    }

    private static Decision decision(String line) {
        return DecisionText.read(line).orElseThrow();
    }
}
