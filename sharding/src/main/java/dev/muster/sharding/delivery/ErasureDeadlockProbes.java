package dev.muster.sharding.delivery;

import dev.muster.membership.wire.Pure;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects entities that wait for each other's erasure. An entity is erased only when its outbox is empty, so two
 * entities that send each other a message whose handler calls {@code forget()} would wait forever.
 *
 * <p>This is edge chasing (Chandy, Misra and Haas 1983). An entity that defers such a message appends probes to its
 * refusal: its own id, and the ids in the refusals that its own messages received. An entity that gets its own id back
 * is part of a cycle. Each entity passes on only ids greater than its own, so only one member of a cycle detects it.
 * The probes travel in the refusal's text, which members of earlier releases simply log.
 */
@Pure
public final class ErasureDeadlockProbes {
    private static final int MAX_PROBES = 32;
    private static final Pattern SUFFIX = Pattern.compile(" \\[waits for ([0-9a-f]{1,16}(?: [0-9a-f]{1,16}){0,31})]$");

    private ErasureDeadlockProbes() {}

    /** Returns the probes at the end of a refusal; none for any other failure. */
    public static List<Long> parseProbes(@Nullable String rejectionText) {
        Matcher matcher = SUFFIX.matcher(rejectionText == null ? "" : rejectionText);
        return matcher.find()
                ? Arrays.stream(matcher.group(1).split(" "))
                        .map(probe -> Long.parseUnsignedLong(probe, 16))
                        .toList()
                : List.of();
    }

    /** Returns the text that the entity with the id {@code ownId} appends to a refusal. */
    static String formatProbeSuffix(long ownId, Stream<Long> receivedProbes) {
        return Stream.concat(Stream.of(ownId), receivedProbes.filter(probe -> probe > ownId))
                .distinct()
                .sorted()
                .limit(MAX_PROBES)
                .map(Long::toHexString)
                .collect(Collectors.joining(" ", " [waits for ", "]"));
    }
}
