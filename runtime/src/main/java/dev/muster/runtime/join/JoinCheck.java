package dev.muster.runtime.join;

import com.typesafe.config.Config;
import dev.muster.runtime.store.NodeStore;
import dev.muster.sharding.cluster.release.ProtocolConflicts;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.cluster.ConfigValidation;
import org.apache.pekko.cluster.Invalid;
import org.apache.pekko.cluster.JoinConfigCompatChecker;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Rejects a join between nodes that have different cluster names, shard counts or journals, or incompatible protocol
 * tables. Pekko runs this check on both nodes, so it also covers a node that skipped the {@link Hello} handshake.
 */
public final class JoinCheck extends JoinConfigCompatChecker {
    public static final String PROTOCOL_KEY = "muster.protocol-hash";
    public static final String JOURNAL_KEY = NodeStore.JOURNAL_IDENTITY_KEY;

    /** The key that holds the lines of the protocol table, compressed by {@link CompressedLines}. */
    public static final String LINES_KEY = "muster.protocol-lines";

    private static final List<String> MUST_MATCH_KEYS = List.of("muster.cluster-name", "muster.shards");
    private static final List<String> REQUIRED_KEYS = mustMatchKeysPlus(JOURNAL_KEY, PROTOCOL_KEY, LINES_KEY);

    /** Called by Pekko through reflection. */
    public JoinCheck() {}

    @Override
    public Seq<String> requiredKeys() {
        return CollectionConverters.asScala(REQUIRED_KEYS).toList();
    }

    @Override
    public ConfigValidation check(Config toCheck, Config actual) {
        boolean isSameRelease =
                toCheck.hasPath(PROTOCOL_KEY) && toCheck.getString(PROTOCOL_KEY).equals(actual.getString(PROTOCOL_KEY));
        boolean areJournalsCompatible = toCheck.hasPath(JOURNAL_KEY)
                && JoinCompatibility.areJournalsCompatible(
                        actual.getString(JOURNAL_KEY), toCheck.getString(JOURNAL_KEY), isSameRelease);
        List<String> mustMatch = areJournalsCompatible ? MUST_MATCH_KEYS : mustMatchKeysPlus(JOURNAL_KEY);
        ConfigValidation settings = JoinConfigCompatChecker.fullMatch(
                CollectionConverters.asScala(mustMatch).toList(), toCheck, actual);
        if (isSameRelease || settings instanceof Invalid) {
            return settings;
        }
        List<String> contradictions = toCheck.hasPath(LINES_KEY)
                ? ProtocolConflicts.findBetween(
                        CompressedLines.decompress(actual.getString(LINES_KEY)),
                        CompressedLines.decompress(toCheck.getString(LINES_KEY)))
                : List.of(UpgradeGuard.describeOldNode("the other node"));
        return contradictions.isEmpty()
                ? settings
                : new Invalid(CollectionConverters.asScala(contradictions).toList());
    }

    private static List<String> mustMatchKeysPlus(String... extraKeys) {
        return Stream.concat(MUST_MATCH_KEYS.stream(), Stream.of(extraKeys)).toList();
    }
}
