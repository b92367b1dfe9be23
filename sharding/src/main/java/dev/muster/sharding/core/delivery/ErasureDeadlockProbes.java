package dev.muster.sharding.core.delivery;

import dev.muster.membership.wire.Pure;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects deadlocks between entities that are waiting for each other's erasure. An entity is erased only when its
 * outbox is empty, so two entities would wait forever if each sent the other a message whose handler calls
 * {@code forget()}.
 *
 * <p>The algorithm is edge chasing (Chandy, Misra and Haas 1983). An entity that cannot handle such a message yet
 * rejects it temporarily, and appends probes to the rejection: its own id, and the ids from the rejections of its own
 * messages. An entity that receives its own id is part of a cycle. Each entity passes on only ids greater than its own,
 * so exactly one member of a cycle detects it. The probes travel in the text of the rejection, which members on earlier
 * releases simply log.
 */
@Pure
public final class ErasureDeadlockProbes {
    private static final int MAX_PROBES = 32;
    private static final Pattern SUFFIX = Pattern.compile(" \\[waits for ([0-9a-f]{1,16}(?: [0-9a-f]{1,16}){0,31})]$");

    private ErasureDeadlockProbes() {}

    /** Returns the probes at the end of a rejection text, or an empty list if it has none. */
    public static List<Long> parseProbes(@Nullable String rejectionText) {
        Matcher matcher = SUFFIX.matcher(rejectionText == null ? "" : rejectionText);
        return matcher.find()
                ? Arrays.stream(matcher.group(1).split(" "))
                        .map(probe -> Long.parseUnsignedLong(probe, 16))
                        .toList()
                : List.of();
    }

    /** Returns the text that an entity appends to a rejection: its own id and the greater ids that it has received. */
    static String formatProbeSuffix(long ownId, Stream<Long> receivedProbes) {
        return Stream.concat(Stream.of(ownId), receivedProbes.filter(probe -> probe > ownId))
                .distinct()
                .sorted()
                .limit(MAX_PROBES)
                .map(Long::toHexString)
                .collect(Collectors.joining(" ", " [waits for ", "]"));
    }
}
