package dev.muster.runtime.feature;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.runtime.web.WebRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * What the features add to a node. They fill the collections while they are opened, and nobody changes them afterward.
 *
 * @param closeFirst registers a source of requests, which is closed before the node begins to leave
 * @param closeLast registers a resource that is closed after those sources, in reverse order
 * @param whenJoined run once the node is up
 * @param adminReads the GET routes for operators, by path. Like the next ones, they require the token
 * @param adminCommands the POST routes
 * @param memberQueries produce this member's rows for the admin query with a name
 * @param memberProblems count what needs attention on this member, by the name of the field in its status
 * @param clusterProblems list what needs attention in the cluster, by the name of the field in its status. They get the
 *     addresses of the members that have just failed to reply
 * @param consoleReports the sections of the console that query the cluster, by name
 */
public record NodeHooks(
        Consumer<AutoCloseable> closeFirst,
        Consumer<AutoCloseable> closeLast,
        List<Runnable> whenJoined,
        List<Consumer<MetricList>> metrics,
        Map<String, Function<WebRequest, Record>> adminReads,
        Map<String, Function<WebRequest, Record>> adminCommands,
        Map<String, Function<JsonNode, CompletionStage<List<? extends Record>>>> memberQueries,
        Map<String, IntSupplier> memberProblems,
        Map<String, Function<Set<String>, List<? extends Record>>> clusterProblems,
        Map<String, Supplier<ConsoleSection>> consoleReports) {
    public NodeHooks(Consumer<AutoCloseable> closeFirst, Consumer<AutoCloseable> closeLast) {
        this(
                closeFirst,
                closeLast,
                new ArrayList<>(),
                new ArrayList<>(),
                new TreeMap<>(),
                new TreeMap<>(),
                new TreeMap<>(),
                new TreeMap<>(),
                new TreeMap<>(),
                new TreeMap<>());
    }
}
