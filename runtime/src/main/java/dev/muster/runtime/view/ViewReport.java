package dev.muster.runtime.view;

import java.time.Duration;
import java.util.Optional;

/**
 * What one node knows about a view without reading the store. Only the node that runs the worker knows the lag, the
 * failed entities and a failure.
 *
 * @param hasWorker whether this node keeps the rows current
 * @param isBuilding whether this node knows that the view cannot answer queries yet
 * @param buildingFor for how long this node has known that
 * @param lag for how long the oldest change that is not in the rows may have been waiting
 * @param failure why the worker makes no progress
 * @param rowsWritten since this node started
 * @param failedAttempts the number of times that this node has failed to compute a row
 * @param subscribers the number of this node's watches
 */
public record ViewReport(
        TableName table,
        boolean hasWorker,
        boolean isBuilding,
        Duration buildingFor,
        Duration lag,
        long failedEntities,
        Optional<String> failure,
        long rowsWritten,
        long failedAttempts,
        int subscribers) {}
