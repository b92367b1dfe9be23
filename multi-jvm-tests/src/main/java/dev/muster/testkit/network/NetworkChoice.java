package dev.muster.testkit.network;

import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import dev.muster.faults.link.FaultyNetwork;
import java.io.IOException;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The result of selecting a network for a test: the most realistic mode that is available on this machine and supports
 * the declared faults.
 */
public sealed interface NetworkChoice {
    /** A suitable network, which is open and which the caller must close. */
    record Selected(FaultyNetwork network) implements NetworkChoice {}

    /** No mode is suitable. The map holds the reason for each. */
    record Unavailable(Map<NetworkMode, String> reasons) implements NetworkChoice {
        /** Returns a message that lists the reason for each mode. */
        public String message(Set<FaultKind> kinds) {
            return "no network mode on this machine supports the declared faults " + kinds + ": "
                    + reasons.entrySet().stream()
                            .map(reason -> optionValue(reason.getKey()) + ": " + reason.getValue())
                            .collect(Collectors.joining("; "));
        }
    }

    /** Opens the networks that this machine offers. */
    interface NetworkProvider {
        /** Returns why the mode is unavailable, or empty if it is available. */
        Optional<String> unavailableReason(NetworkMode mode);

        FaultyNetwork open(NetworkMode mode) throws IOException;
    }

    /**
     * Opens the first network, in order of realism, that supports all of {@code kinds}.
     *
     * @param candidates the modes that may be used
     * @param kinds the required kinds of network fault
     */
    static NetworkChoice select(List<NetworkMode> candidates, Set<FaultKind> kinds, NetworkProvider provider) {
        Map<NetworkMode, String> reasons = new EnumMap<>(NetworkMode.class);
        for (NetworkMode mode : NetworkMode.values()) {
            Optional<String> unavailableReason =
                    candidates.contains(mode) ? provider.unavailableReason(mode) : Optional.of("it was not requested");
            if (unavailableReason.isPresent()) {
                reasons.put(mode, unavailableReason.orElseThrow());
                continue;
            }
            try {
                FaultyNetwork network = provider.open(mode);
                Optional<String> unsupportedReason = findUnsupportedReason(network, kinds);
                if (unsupportedReason.isEmpty()) {
                    return new Selected(network);
                }
                network.close();
                reasons.put(mode, unsupportedReason.orElseThrow());
            } catch (IOException failure) {
                reasons.put(mode, "it could not be set up: " + failure.getMessage());
            }
        }
        return new Unavailable(reasons);
    }

    /** Returns the reason for the first kind that the network does not support, if any. */
    private static Optional<String> findUnsupportedReason(FaultyNetwork network, Set<FaultKind> kinds) {
        for (FaultKind kind : kinds) {
            Optional<String> reason = network.cannot(kind);
            if (reason.isPresent()) {
                return Optional.of("it does not support " + kind + ", because " + reason.orElseThrow());
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the modes that the test allows and the user requests.
     *
     * @param allowed the modes that the test allows, or an empty list for all
     * @param requested {@code auto} or the name of a mode, ignoring case
     * @throws IllegalArgumentException if {@code requested} is neither
     */
    static List<NetworkMode> candidateModes(List<NetworkMode> allowed, String requested) {
        List<NetworkMode> possible = allowed.isEmpty() ? List.of(NetworkMode.values()) : allowed;
        if (requested.equalsIgnoreCase("auto")) {
            return possible;
        }
        NetworkMode requestedMode = Arrays.stream(NetworkMode.values())
                .filter(mode -> optionValue(mode).equalsIgnoreCase(requested))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "cluster.network must be auto, namespaces, nftables, proxy or filter, was '" + requested
                                + "'"));
        return possible.contains(requestedMode) ? List.of(requestedMode) : List.of();
    }

    /** Returns the mode as it is written on the command line. */
    static String optionValue(NetworkMode mode) {
        return mode.name().toLowerCase(Locale.ROOT);
    }

    /** Returns a human-readable name for the mode. */
    static String describe(NetworkMode mode) {
        return switch (mode) {
            case NAMESPACES -> "network namespaces";
            case NFTABLES -> "loopback with nftables";
            case PROXY -> "loopback with proxies";
            case FILTER -> "loopback with filters in the nodes";
        };
    }
}
