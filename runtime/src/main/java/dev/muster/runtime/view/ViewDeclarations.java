package dev.muster.runtime.view;

import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The views of an application.
 *
 * @param database holds the rows if the store cannot; or null
 */
public record ViewDeclarations(
        List<ViewDefinition<?>> definitions, @Nullable DataSource database) {
    public static final ViewDeclarations NONE = new ViewDeclarations(List.of(), null);

    /** Each view adds a role to the cluster's gossip. */
    private static final int MAX_VIEWS = 200;

    /**
     * Adds a view.
     *
     * @throws IllegalArgumentException if another view has the same name
     */
    public ViewDeclarations with(ViewDefinition<?> view) {
        if (definitions.stream().anyMatch(other -> other.name().equals(view.name()))) {
            throw new IllegalArgumentException("there are two views with the name [" + view.name() + "]");
        }
        if (definitions.size() == MAX_VIEWS) {
            throw new IllegalArgumentException("a node must have at most " + MAX_VIEWS + " views");
        }
        List<ViewDefinition<?>> extended = new ArrayList<>(definitions);
        extended.add(view);
        return new ViewDeclarations(List.copyOf(extended), database);
    }

    public ViewDeclarations withDatabase(DataSource newDatabase) {
        return new ViewDeclarations(definitions, newDatabase);
    }

    /**
     * Returns the name of each view's table, in order.
     *
     * @throws IllegalArgumentException if a view's entity type is not among the hosted ones
     */
    public Map<ViewDefinition<?>, TableName> tables(List<EntityType<?>> hosted, ProtocolTable protocols) {
        Map<ViewDefinition<?>, TableName> tables = new LinkedHashMap<>();
        definitions.forEach(view -> tables.put(view, TableName.of(view, hosted, protocols)));
        return tables;
    }
}
