package dev.muster.sharding;

import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;

/** Creates real nodes with an in-memory journal. */
final class TestNode {
    /** Settings with a long ask timeout, so that a busy machine does not fail tests of replies. */
    static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1));

    private TestNode() {}

    /** Starts a node that forms a cluster by joining itself. */
    static ActorTestKit start(Path snapshots, Map<String, ?> settings) {
        ActorTestKit kit = create(snapshots, settings);
        Cluster cluster = Cluster.get(kit.system());
        cluster.manager().tell(Join.create(cluster.selfMember().address()));
        return kit;
    }

    /** Creates a node that has not joined a cluster yet. */
    static ActorTestKit create(Path snapshots, Map<String, ?> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.put("pekko.persistence.snapshot-store.local.dir", snapshots.toString());
        return ActorTestKit.create(
                "muster", ConfigFactory.parseMap(all).withFallback(ConfigFactory.load("sharding-test")));
    }
}
