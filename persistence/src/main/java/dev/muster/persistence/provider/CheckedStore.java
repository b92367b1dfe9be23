package dev.muster.persistence.provider;

import dev.muster.membership.risk.Risk;
import java.util.List;

/**
 * The result of {@link StoreProvider#check}.
 *
 * @param identity chosen at random when the store was created; a copy of the store has the same
 * @param location names the store in messages, including those of other nodes, so it contains no credentials
 * @param marker the join marker if the check has written one, or else an empty string; see {@link ServedStore}
 * @param risks what is unsafe about the store's setup
 */
public record CheckedStore(String identity, String location, String marker, List<Risk> risks) {}
