package dev.muster.runtime.admin;

import dev.muster.persistence.reading.StoreReader;
import dev.muster.runtime.store.StoreReaders;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowGraph;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.bridge.StoredEntityInspector;
import dev.muster.sharding.bridge.StoredEntityInspectors;
import dev.muster.sharding.bridge.StoredWorkflow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;

/** Reads the workflows of one type from the store, without activating them. Calls block. */
final class StoredWorkflows {
    /** Each id costs one read, and all reads of a page share {@link StoreReader#TIME_LIMIT}. */
    static final int MAX_IDS_PER_PAGE = 200;

    private final String typeName;
    private final StoredEntityInspector inspector;
    private final WorkflowGraph graph;
    private final AdminStoreReads reads;

    /**
     * The workflows among one page of ids that match a filter.
     *
     * @param unreadable the ids whose state this release cannot decode, unless they count as stuck
     * @param next the cursor of the next page; null after the last one
     */
    record Page(
            List<StoredWorkflow> matches,
            List<String> unreadable,
            @Nullable String next) {}

    StoredWorkflows(ActorSystem<?> system, EntityType<?> type, AdminStoreReads reads) {
        this.typeName = type.name();
        this.inspector = StoredEntityInspectors.of(system).forType(typeName);
        this.graph = WorkflowGraph.of((Workflow<?, ?>) type.factory().get());
        this.reads = reads;
    }

    WorkflowGraph graph() {
        return graph;
    }

    /** Returns a workflow, or empty if nothing is stored for it. */
    Optional<StoredWorkflow> find(String id) {
        return reads.withReader(store -> StoreReaders.readCurrentState(store, inspector.persistenceIdOf(id)))
                .map(stored -> decode(id, stored)
                        .orElseThrow(() -> new AdminRequestException(
                                409,
                                "this node cannot decode the state of " + typeName + " [" + id + "]; the entity"
                                        + " command shows it as stored")));
    }

    /** Returns a page that contains the given workflow if it matches. */
    Page listOne(Predicate<WorkflowStatus> filter, String id) {
        return new Page(
                find(id).filter(workflow -> filter.test(workflow.status())).stream()
                        .toList(),
                List.of(),
                null);
    }

    /** Returns at most {@code limit} matches. The page may be empty even though more follow. */
    Page list(Predicate<WorkflowStatus> filter, Optional<String> cursor, int limit) {
        return reads.withReader(store -> {
            int idCount = MAX_IDS_PER_PAGE;
            while (true) {
                StoreReader.IdPage ids = store.listIds(typeName, StoreReaders.idSourceOf(inspector), cursor, idCount);
                Page page = readPage(store, ids, filter);
                if (page.matches().size() <= limit) {
                    return page;
                }
                // A cursor marks only the end of a page, so read a shorter one that ends before the excess.
                idCount = ids.ids().indexOf(page.matches().get(limit).id());
            }
        });
    }

    private Page readPage(StoreReader store, StoreReader.IdPage ids, Predicate<WorkflowStatus> filter) {
        List<StoredWorkflow> matches = new ArrayList<>();
        List<String> unreadable = new ArrayList<>();
        for (String id : ids.ids()) {
            StoreReaders.readCurrentState(store, inspector.persistenceIdOf(id)).ifPresent(stored -> {
                Optional<StoredWorkflow> workflow = decode(id, stored);
                if (workflow.isEmpty()) {
                    unreadable.add(id);
                } else if (filter.test(workflow.get().status())) {
                    matches.add(workflow.get());
                }
            });
        }
        return new Page(matches, unreadable, ids.next().orElse(null));
    }

    private Optional<StoredWorkflow> decode(String id, StoreReader.StoredState stored) {
        return StoredWorkflow.decode(inspector, graph, id, stored.value());
    }
}
