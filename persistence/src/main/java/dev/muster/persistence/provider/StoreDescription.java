package dev.muster.persistence.provider;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * What messages and admin routes report about a store. No component contains credentials.
 *
 * @param product the name of the database product
 * @param place the file, schema or keyspace
 * @param file the store's file, or null if it is on a server. Only the nodes of one machine can share a file
 * @param backupTool what operators back up the store with
 * @param sharingAdvice the remedy for nodes that turn out to use different stores
 */
public record StoreDescription(
        String product, String place, @Nullable Path file, String backupTool, String sharingAdvice) {}
