package dev.muster.runtime.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.persistence.view.ViewStore;
import dev.muster.runtime.View;
import dev.muster.sharding.bridge.ValueCodec;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Everything that a {@link View} declares. Immutable. */
public final class ViewDefinition<R> {
    /** The version of the encoding of keys, rows and progress. Raising it rebuilds all views. */
    static final int FORMAT = 1;

    static final int MAX_FIELDS_PER_INDEX = 6;

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,64}");
    private static final int FINGERPRINT_BYTES = 8;

    private final Rows<R> rows;
    private final List<List<RowField<R>>> indexes;
    private final int version;
    private final boolean isBuiltInBackground;
    private final boolean dependsOnCodeAlone;

    /** Null if the application has not declared it. */
    private final @Nullable ViewAccess<R> access;

    /** What the factory methods of a view are given. */
    private record Rows<R>(
            String name,
            Class<?> entityClass,
            Class<R> rowClass,
            ValueCodec<R> codec,
            String schema,
            BiFunction<String, Object, Optional<R>> function,
            Class<?> functionClass) {}

    private ViewDefinition(
            Rows<R> rows,
            List<List<RowField<R>>> indexes,
            int version,
            boolean isBuiltInBackground,
            boolean dependsOnCodeAlone,
            @Nullable ViewAccess<R> access) {
        this.access = access;
        this.rows = rows;
        this.indexes = indexes;
        this.version = version;
        this.isBuiltInBackground = isBuiltInBackground;
        this.dependsOnCodeAlone = dependsOnCodeAlone;
    }

    /**
     * Creates a definition without indexes. {@code S} must be the type of the entity class's state.
     *
     * @param original the application's function, which {@code function} may wrap
     */
    @SuppressWarnings("unchecked")
    public static <S, R> ViewDefinition<R> of(
            String name,
            Class<?> entityClass,
            Class<R> rowClass,
            BiFunction<String, ? super S, Optional<R>> function,
            Object original) {
        Objects.requireNonNull(name, "the name of a view must not be null");
        Objects.requireNonNull(entityClass, "the entity class of a view must not be null");
        Objects.requireNonNull(rowClass, "the row class of a view must not be null");
        Objects.requireNonNull(function, "the function of a view must not be null");
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "the name of a view must have 1 to 64 letters, digits, dots, hyphens and underscores, was [" + name
                            + "]");
        }
        ValueCodec<R> codec = new ValueCodec<>(rowClass);
        return new ViewDefinition<>(
                new Rows<>(
                        name,
                        entityClass,
                        rowClass,
                        codec,
                        codec.describeSchema(),
                        (id, state) -> function.apply(id, (S) state),
                        original.getClass()),
                List.of(),
                1,
                false,
                false,
                null);
    }

    public ViewDefinition<R> withIndex(List<View.Field<R, ?>> fields) {
        if (fields.isEmpty() || fields.size() > MAX_FIELDS_PER_INDEX) {
            throw new IllegalArgumentException("an index of the view [" + name() + "] must have 1 to "
                    + MAX_FIELDS_PER_INDEX + " fields, had " + fields.size());
        }
        if (indexes.size() == ViewStore.MAX_INDEXES) {
            throw new IllegalArgumentException("the view [" + name() + "] must have at most " + ViewStore.MAX_INDEXES
                    + " indexes; declare a second view for the others");
        }
        List<RowField<R>> index =
                fields.stream().map(field -> RowField.of(rowClass(), field)).toList();
        if (index.stream().map(RowField::name).distinct().count() < index.size()) {
            throw new IllegalArgumentException("an index of the view [" + name() + "] lists a field twice");
        }
        List<List<RowField<R>>> extended = new ArrayList<>(indexes);
        extended.add(index);
        return new ViewDefinition<>(
                rows, List.copyOf(extended), version, isBuiltInBackground, dependsOnCodeAlone, access);
    }

    public ViewDefinition<R> withVersion(int newVersion) {
        if (newVersion < 1) {
            throw new IllegalArgumentException("the version of a view must be at least 1, was " + newVersion);
        }
        return new ViewDefinition<>(rows, indexes, newVersion, isBuiltInBackground, dependsOnCodeAlone, access);
    }

    public ViewDefinition<R> withBackgroundBuild() {
        return new ViewDefinition<>(rows, indexes, version, true, dependsOnCodeAlone, access);
    }

    public ViewDefinition<R> withCodeAlone() {
        return new ViewDefinition<>(rows, indexes, version, isBuiltInBackground, true, access);
    }

    public ViewDefinition<R> withAccess(ViewAccess<R> newAccess) {
        return new ViewDefinition<>(rows, indexes, version, isBuiltInBackground, dependsOnCodeAlone, newAccess);
    }

    @Nullable
    ViewAccess<R> access() {
        return access;
    }

    public String name() {
        return rows.name();
    }

    public Class<?> entityClass() {
        return rows.entityClass();
    }

    Class<?> functionClass() {
        return rows.functionClass();
    }

    Class<R> rowClass() {
        return rows.rowClass();
    }

    ValueCodec<R> codec() {
        return rows.codec();
    }

    boolean isBuiltInBackground() {
        return isBuiltInBackground;
    }

    boolean dependsOnCodeAlone() {
        return dependsOnCodeAlone;
    }

    /** Returns the declared indexes, which the store numbers from 1. */
    List<List<RowField<R>>> indexes() {
        return indexes;
    }

    /** Runs the application's function. */
    Optional<R> rowOf(String entityId, Object state) {
        return Objects.requireNonNull(
                rows.function().apply(entityId, state), "the view's function returned null instead of an Optional");
    }

    /** Returns whether the queries of another definition fit the rows and keys of this one. */
    boolean isInterchangeableWith(ViewDefinition<?> other) {
        return this == other || (rowClass() == other.rowClass() && describe().equals(other.describe()));
    }

    /** Returns a hash of everything that stored rows depend on, apart from the code of the function. */
    String fingerprint(String entityInterpretation) {
        byte[] hash = KeyEncoding.sha256((describe() + "\n" + entityInterpretation).getBytes(UTF_8));
        return HexFormat.of().formatHex(hash, 0, FINGERPRINT_BYTES);
    }

    private String describe() {
        return FORMAT + " " + name() + " " + version + " "
                + indexes.stream()
                        .map(index -> index.stream().map(RowField::describe).toList())
                        .toList()
                + "\n" + rows.schema();
    }
}
