package dev.muster.testkit.network;

import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultyNetwork;
import dev.muster.faults.NetworkMode;
import java.io.IOException;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Chooses the network of a test: the most faithful that this machine has and that can do what the test declares. */
public sealed interface NetworkChoice {
    /** This one. */
    record Selected(FaultyNetwork network) implements NetworkChoice {}

    /** None of them can. */
    record Unavailable(Map<NetworkMode, String> reasons) implements NetworkChoice {
        /** One sentence with the reason of each. */
        public String message(Set<FaultKind> kinds) {
            return "no network mode on this machine supports the declared faults " + kinds + ": "
                    + reasons.entrySet().stream()
                            .map(reason -> optionValue(reason.getKey()) + ": " + reason.getValue())
                            .collect(Collectors.joining("; "));
        }
    }

    /** The networks of this machine. */
    interface NetworkProvider {
        /** Why it has no network of this mode; empty if it has. */
        Optional<String> unavailableReason(NetworkMode mode);

        /** One of that mode. */
        FaultyNetwork open(NetworkMode mode) throws IOException;
    }

    /**
     * Opens the first of all modes that can do all of {@code kinds}.
     *
     * @param candidates the modes that are wanted, each at most once
     * @param kinds the kinds of faults on links that are needed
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

    /** The first of the kinds that the network cannot do, with its reason. */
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
     * The modes that a test allows and the user asks for.
     *
     * @param allowed by the test; empty for any
     * @param requested {@code auto}, or the name of a mode in any case
     * @throws IllegalArgumentException if the wish is neither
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

    /** As on the command line: the name in lower case. */
    static String optionValue(NetworkMode mode) {
        return mode.name().toLowerCase(Locale.ROOT);
    }

    /** For people. */
    static String describe(NetworkMode mode) {
        return switch (mode) {
            case NAMESPACES -> "network namespaces";
            case NFTABLES -> "loopback with nftables";
            case PROXY -> "loopback with proxies";
            case FILTER -> "loopback with filters in the nodes";
        };
    }
}
