package dev.muster.sharding.pekko;

import dev.muster.membership.log.OneLineLogger;
import java.util.List;
import org.apache.pekko.Version;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;

/**
 * Determines whether the Pekko on the class path has the internals that {@link CoordinatorSingleton} and its actors
 * need. It names those classes as text, because they may fail to load. It detects a changed signature or name, but not
 * changed behavior.
 */
public final class CoordinatorSupport implements Extension {
    /** The build runs the check on this version, so its nodes save the quarter of a second that the check takes. */
    static final String CHECKED_BY_BUILD = "1.7.0";

    private static final Logger LOG = OneLineLogger.of(CoordinatorSupport.class);
    private static final String OWN = CoordinatorSupport.class.getPackageName() + ".";
    private static final String PEKKO = Version.class.getPackageName() + ".";
    private static final String SHARDING = PEKKO + "cluster.sharding.";
    private static final Id ID = new Id(
            Version.current(),
            Version.current().equals(CHECKED_BY_BUILD)
                    ? List.of()
                    : findMissing(CoordinatorSupport.class.getClassLoader()));

    private final boolean isAvailable;

    /** Pekko creates an extension once for each actor system, so each node logs one warning. */
    static final class Id extends AbstractExtensionId<CoordinatorSupport> {
        private final String version;
        private final List<String> missing;

        Id(String version, List<String> missing) {
            this.version = version;
            this.missing = missing;
        }

        @Override
        public CoordinatorSupport createExtension(ExtendedActorSystem system) {
            if (!missing.isEmpty()) {
                LOG.warn(
                        "Pekko {} lacks internals that Muster's shard coordinator needs, so this node uses Pekko's "
                                + "coordinator, and each failover takes about 20 s longer. Use the Pekko version of "
                                + "muster-bom, or upgrade Muster. Missing: {}",
                        version,
                        String.join(", ", missing));
            }
            return new CoordinatorSupport(missing.isEmpty());
        }
    }

    private CoordinatorSupport(boolean isAvailable) {
        this.isAvailable = isAvailable;
    }

    /** Returns the result of the check. The first call for an actor system logs a warning if something is missing. */
    public static CoordinatorSupport of(ActorSystem system) {
        return ID.get(system);
    }

    /** Returns whether {@link CoordinatorSingleton} may be used. */
    public boolean isAvailable() {
        return isAvailable;
    }

    static List<String> findMissing(ClassLoader loader) {
        LinkageCheck check = new LinkageCheck(loader, PEKKO);
        check.requireOverridesOf(OWN + "CoordinatorActor");
        for (String user : List.of(
                "CoordinatorActor",
                "HandOffWorker",
                "ShardHomes",
                "CoordinatorSingleton",
                "AllShardsRemembered",
                "RememberedShardsActor",
                "StateRetries")) {
            check.requireReferencesOf(OWN + user);
        }
        check.requireDeclaredMethod(SHARDING + "ClusterSharding", "guardian");
        check.requireDeclaredMethod(SHARDING + "ShardCoordinator$RebalanceDone", "ok");
        check.requireClass(SHARDING + "ShardCoordinator$RebalanceTick$");
        check.requireLiteral(SHARDING + "DDataShardCoordinator", "RememberEntitiesStore");
        for (String actorName : List.of("replicator", "Coordinator", "singleton", "coordinator")) {
            check.requireLiteral(SHARDING + "ClusterShardingGuardian", actorName);
        }
        return check.missing();
    }
}
