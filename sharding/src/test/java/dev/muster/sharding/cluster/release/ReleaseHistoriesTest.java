package dev.muster.sharding.cluster.release;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.sharding.cluster.release.ReleaseLineage.Hosted;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** To replay one {@link ReleaseHistory}, pass {@code -Dmuster.firstSeed=N -Dmuster.seeds=1}. */
@Tag("extended")
class ReleaseHistoriesTest {
    private static final int SEEDS = Integer.getInteger("muster.seeds", Seeds.share(400));
    private static final int FIRST_SEED = Integer.getInteger("muster.firstSeed", 0);

    @Test
    void canaries_and_rollbacks_lose_no_acknowledged_value(@TempDir Path folder) throws Exception {
        List<List<Hosted>> lineage = ReleaseLineage.compileInto(folder);
        Map<String, Integer> counts = new TreeMap<>();

        for (int seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            try (ReleaseHistory history = new ReleaseHistory(lineage, seed, counts)) {
                history.play();
            }
        }

        if (SEEDS >= 80) {
            assertThat(counts)
                    .containsKeys(
                            "withdrawn canary",
                            "late rollback",
                            "refused rollback",
                            "write that waits",
                            "refused hotfix",
                            "stopped entity");
        }
    }
}
