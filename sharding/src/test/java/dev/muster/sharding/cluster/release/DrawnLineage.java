package dev.muster.sharding.cluster.release;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.ConversionProvider;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.cluster.release.DrawnType.Field;
import dev.muster.sharding.cluster.release.DrawnType.Kind;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/**
 * Draws the records, beans, converted classes and Protobuf messages of an application, the changes of its next releases
 * and a hotfix of an earlier one, and compiles them.
 */
public final class DrawnLineage {
    /** The hotfix follows these in {@link #editions}. */
    static final int RELEASES = 3;

    static final String HOTFIX = "hotfix";
    static final String FORKING_HOTFIX = "hotfix with a component";

    private static final List<String> RECORD_NAMES = List.of("Line", "Line", "Part", "Note");
    private static final Map<String, List<String>> OTHER_SCALARS = Map.of(
            "int", List.of("long", "double", "Integer", "String"),
            "long", List.of("int", "double", "OptionalLong", "BigInteger"),
            "double", List.of("BigDecimal", "long"),
            "Integer", List.of("Long", "int"),
            "Long", List.of("long", "Integer", "BigDecimal"),
            "Boolean", List.of("boolean", "String"),
            "OptionalLong", List.of("long", "Long"),
            "String", List.of("Long", "LocalDate"),
            "UUID", List.of("String"),
            "Instant", List.of("String", "LocalDate"));

    private static final String COMMON = """
            public class SELF {
                TYPES
                public record Get() implements Request<Store, Map<String, ROOT>> {}
                public record Erase() implements Request<Store, Void> {}
                public record Quote(MIRROR mirrorFIXED) implements Request<Store, Void> {}
                public record Add(String key, ROOT value) implements Request<Store, Void> {}
                public record Weigh() implements Request<Store, List<Long>> {}
                VERSION public record State(Map<String, ROOT> all, long events, long weightCOUNT_TYPE) {
                    State with(String key, ROOT value) {
                        Map<String, ROOT> next = new TreeMap<>(all);
                        next.put(key.split("#")[0], value);
                        return new State(next, events + 1, weight + WEIGHTCOUNT_NEXT);
                    }
                }
                //V2 public record OldState(Map<String, LEGACY> all, long events, long weight) {}
                //V2 @Wire("Added") public record OldAdded(String key, LEGACY value) {}
                public static java.util.function.UnaryOperator<Object> upcast;
                //V2 static State convert(OldState old) {
                //V2     Map<String, ROOT> all = new TreeMap<>();
                //V2     old.all().forEach((key, value) -> all.put(key, (ROOT) upcast.apply(value)));
                //V2     return new State(all, old.events(), old.weight()COUNT_ZERO);
                //V2 }
                ENTITY
            }
            """;
    private static final String HANDLERS = """
            on(Get.class, get -> reply(state().all()));
            on(Weigh.class, weigh -> reply(List.of(state().events(), state().weight())));
            on(Quote.class, quote -> done());
            on(Erase.class, erase -> forget().thenDone());
            //V2 upcastState(OldState.class, SELF::convert);
            """;
    private static final String EVENT_SOURCED = """
            VERSION public record Added(String key, ROOT value) {}
            public static class Store extends EventSourcedEntity<Store, State, Added> {
                public Store() {
                    super(new State(Map.of(), 0, 0COUNT_ZERO));
                    on(Add.class, add -> persist(new Added(add.key(), add.value())).thenDone());
                    //V2 upcast(OldAdded.class, old -> new Added(old.key(), (ROOT) upcast.apply(old.value())));
                    APPLY
                    HANDLERS
                }
                protected State apply(State state, Added added) { return state.with(added.key(), added.value()); }
            }
            """;
    private static final String DURABLE = """
            public static class Store extends DurableEntity<Store, State> {
                public Store() {
                    super(new State(Map.of(), 0, 0COUNT_ZERO));
                    on(Add.class, add -> save(state().with(add.key(), add.value())).thenDone());
                    HANDLERS
                }
            }
            """;
    private static final String WORKFLOW = """
            public class SELF {
                TYPES
                public record Plan(ROOT value, int touches) {}
                public record Touch(ROOT replacement) implements Request<Store, Void> {}
                public static class Store extends Workflow<Store, Plan> {
                    public Store() {
                        waitFor("touch", Touch.class).keep((plan, touch) -> new Plan(
                                touch.replacement() == null ? plan.value() : touch.replacement(), plan.touches() + 1)).next("touch");
                    }
                }
                public static Object start(ROOT value) { return Store.start(new Plan(value, 0)); }
            }
            """;

    @Retention(RetentionPolicy.RUNTIME)
    public @interface Nullable {}

    public record Box<T>(T content) {}

    public record Key(String text) {
        @Override
        public String toString() {
            return text;
        }
    }

    enum Storage {
        EVENTS,
        TRIMMED_EVENTS,
        STATE,
        WORKFLOW
    }

    /**
     * @param legacy the root of the first version, once events and states have a second one
     * @param removed the ids of the components that this release or an earlier one has removed on purpose
     */
    record Edition(
            String change, DrawnType root, DrawnType legacy, boolean hasCount, int applyVersion, Set<String> removed) {
        Edition with(String newChange, DrawnType changed, Stream<Field> gone) {
            Set<String> all = new HashSet<>(removed);
            gone.forEach(field -> all.add("" + field.id()));
            return new Edition(newChange, root.replace(changed), legacy, hasCount, applyVersion, all);
        }
    }

    /**
     * A release whose classes are loaded.
     *
     * @param weight what its {@code apply} adds to the state's weight for each event
     */
    record Compiled(
            Edition edition,
            Class<?> holder,
            EntityType<?> type,
            TypeProtocol protocol,
            DrawnValue values,
            long weight) {
        Object newRequest(String name, Object... components) {
            try {
                return name.equals("start")
                        ? holder.getDeclaredMethod(name, components[0].getClass())
                                .invoke(null, components)
                        : values.loader()
                                .loadClass(holder.getName() + "$" + name)
                                .getConstructors()[0]
                                .newInstance(components);
            } catch (ReflectiveOperationException failure) {
                throw new IllegalStateException(failure);
            }
        }
    }

    final Storage storage;
    final List<Edition> editions = new ArrayList<>();

    /** The index of the release from which the hotfix derives. */
    final int hotfixBase;

    private final RandomGenerator random;
    private final String name;

    /** A record with the name and the components of a stored one, which only a request has, and which never changes. */
    private final DrawnType mirror;

    private final boolean declaresFirstVersion;
    private final List<Integer> weights = new ArrayList<>();
    private int lastId;

    DrawnLineage(long seed) {
        random = new SplittableRandom(seed);
        name = "Lineage" + seed + "Release";
        storage = pick(List.of(Storage.values()));
        DrawnType root = drawRecord("Payload", 2);
        mirror = pick(root.parts().filter(part -> part.kind() == Kind.RECORD).toList());
        editions.add(new Edition("first", root, null, false, 1, Set.of()));
        int firstNewId = lastId;
        while (editions.size() < RELEASES) {
            Edition next = drawChange(editions.get(editions.size() - 1), firstNewId);
            if (next != null) {
                editions.add(next);
            }
        }
        hotfixBase = random.nextInt(RELEASES - 1);
        editions.add(drawHotfix(editions.get(hotfixBase)));

        // A release that declares its applyVersion changes apply only together with it. Any other may do so at will.
        RandomGenerator logic = new SplittableRandom(~seed);
        declaresFirstVersion = logic.nextInt(3) == 0;
        for (Edition edition : editions) {
            weights.add(declaresVersion(edition) ? 10 * edition.applyVersion() : logic.nextInt(1, 4));
        }
    }

    private boolean declaresVersion(Edition edition) {
        return declaresFirstVersion || edition.applyVersion() > 1;
    }

    /** A hotfix lacks the changes of later releases, but is no rollback, because it changes a request or a stored type. */
    private Edition drawHotfix(Edition base) {
        if (storage != Storage.WORKFLOW && random.nextBoolean()) {
            return base.with(HOTFIX, base.root(), Stream.of());
        }
        DrawnType target = pick(base.root()
                .parts()
                .filter(part -> part.kind() == Kind.RECORD || part.kind() == Kind.MESSAGE)
                .toList());
        List<Field> fields = new ArrayList<>(target.fields());
        fields.add(target.kind() == Kind.MESSAGE ? drawMessageField(1) : drawField(1));
        return base.with(FORKING_HOTFIX, target.withFields(fields), Stream.of());
    }

    private DrawnType drawMessage(int depth) {
        return new DrawnType(
                Kind.MESSAGE,
                ++lastId,
                "Entry",
                Stream.generate(() -> drawMessageField(depth))
                        .limit(random.nextInt(1, 4))
                        .toList(),
                List.of());
    }

    private Field drawMessageField(int depth) {
        int id = ++lastId;
        DrawnType type = switch (random.nextInt(depth == 0 ? 4 : 5)) {
            case 3 -> drawChoices(Kind.MESSAGE_ENUM);
            case 4 -> drawMessage(depth - 1);
            default -> DrawnType.scalar(pick(DrawnProtobuf.SCALARS));
        };
        return new Field(id, "f" + id, "f" + id, random.nextInt(4) == 0 ? type.in(Kind.LIST, "") : type);
    }

    private DrawnType drawRecord(String recordName, int depth) {
        return new DrawnType(
                Kind.RECORD,
                ++lastId,
                recordName,
                Stream.generate(() -> drawField(depth))
                        .limit(random.nextInt(1, 4))
                        .toList(),
                List.of());
    }

    private Field drawField(int depth) {
        int id = ++lastId;
        return new Field(id, "f" + id, "f" + id, drawType(depth));
    }

    private DrawnType drawType(int depth) {
        Kind kind = depth == 0 || random.nextInt(4) == 0 ? Kind.SCALAR : pick(List.of(Kind.values()));
        return switch (kind) {
            case SCALAR -> DrawnType.scalar(pick(DrawnType.SCALARS));
            case RECORD -> drawRecord(pick(RECORD_NAMES), depth - 1);
            case ARRAY -> drawRecord(pick(RECORD_NAMES), depth - 1).in(kind, "");
            case ENUM, SEALED -> drawChoices(kind);
            case MESSAGE, MESSAGE_ENUM -> drawMessage(1);
            default -> {
                DrawnType content = switch (random.nextInt(5)) {
                    case 0 -> drawMessage(1);
                    case 1, 2 -> drawType(depth - 1);
                    default -> drawRecord(pick(RECORD_NAMES), depth - 1);
                };
                yield content.isOptional()
                        ? content
                        : content.in(kind, kind == Kind.MAP ? pick(List.of("String", "Long", "DrawnLineage.Key")) : "");
            }
        };
    }

    private DrawnType drawChoices(Kind kind) {
        return new DrawnType(
                kind,
                ++lastId,
                kind == Kind.SEALED ? "Shape" : "Color",
                List.of(drawChoice(kind), drawChoice(kind)),
                List.of());
    }

    private Field drawChoice(Kind kind) {
        int id = ++lastId;
        return new Field(
                id, "C" + id, "C" + id, kind == Kind.SEALED ? drawRecord("Member" + id, 0) : DrawnType.scalar(""));
    }

    /** Returns null if the change does not apply. Taking back an addition would be a rollback, and so is not drawn. */
    private Edition drawChange(Edition last, int firstNewId) {
        DrawnType target =
                pick(last.root().parts().filter(part -> part.id() != 0).toList());
        List<Field> fields = new ArrayList<>(target.fields());
        Field field = fields.isEmpty() ? null : pick(fields);
        boolean isOriginal = field != null && field.id() <= firstNewId;
        if (target.kind() == Kind.MESSAGE) {
            return drawMessageChange(last, target, isOriginal ? field : null);
        } else if (target.kind() == Kind.MESSAGE_ENUM) {
            fields.add(drawChoice(target.kind()));
            return last.with("add a Protobuf constant", target.withFields(fields), Stream.of());
        } else if (target.kind() != Kind.RECORD) {
            boolean isAddition = !isOriginal || fields.size() == 1 || random.nextBoolean();
            boolean unused = isAddition ? fields.add(drawChoice(target.kind())) : fields.remove(field);
            return last.with(isAddition ? "add a choice" : "remove a choice", target.withFields(fields), Stream.of());
        }
        String change = pick(List.of(
                "add",
                "add",
                "add",
                "remove",
                "replace",
                "rename",
                "rename without @Wire",
                "upcast",
                "retype",
                "retype",
                "change the state",
                "raise applyVersion"));
        boolean isEventSourced = storage == Storage.EVENTS || storage == Storage.TRIMMED_EVENTS;
        if (change.equals("add")) {
            fields.add(drawField(1));
            return last.with(change, target.withFields(fields), Stream.of());
        } else if (change.equals("change the state") || change.equals("raise applyVersion")) {
            boolean addsCount = change.equals("change the state");
            return isEventSourced && !(addsCount && last.hasCount())
                    ? new Edition(
                            change,
                            last.root(),
                            last.legacy(),
                            last.hasCount() || addsCount,
                            last.applyVersion() + (addsCount ? 0 : 1),
                            last.removed())
                    : null;
        } else if (!isOriginal || (change.equals("upcast") && (storage == Storage.WORKFLOW || editions.size() > 1))) {
            return null;
        }
        if (last.legacy() != null
                && !change.startsWith("rename")
                && last.root().parts().anyMatch(part -> part.kind() == Kind.SET)) {
            return null; // The upcast, which is the application's code, would merge elements.
        }
        String newName = "r" + ++lastId;
        int index = fields.indexOf(field);
        switch (change) {
            case "remove" -> fields.remove(index);
            case "replace" -> fields.set(index, drawField(1));
            case "rename" -> fields.set(index, new Field(field.id(), newName, field.wireName(), field.type()));
            case "retype" -> fields.set(index, field.withType(retype(field.type())));
            default -> fields.set(index, new Field(field.id(), newName, newName, field.type()));
        }
        List<String> dropped = new ArrayList<>(target.dropped());
        boolean isDeclared = change.equals("replace") || (change.equals("remove") && random.nextInt(4) > 0);
        dropped.addAll(isDeclared ? List.of(field.wireName()) : List.of());
        Edition next = last.with(
                change,
                new DrawnType(Kind.RECORD, target.id(), target.name(), fields, dropped),
                change.matches("remove|replace") ? Stream.of(field) : Stream.of());
        return change.equals("upcast")
                ? new Edition(change, next.root(), last.root(), false, next.applyVersion(), next.removed())
                : next;
    }

    /** Adds a field if {@code original}, a field of the first release, is null. */
    private Edition drawMessageChange(Edition last, DrawnType message, Field original) {
        String change = original == null ? "add" : pick(List.of("add", "add", "remove", "replace", "retype", "rename"));
        List<Field> fields = new ArrayList<>(message.fields());
        List<String> reserved = new ArrayList<>(message.dropped());
        boolean isRemoved = change.matches("remove|replace");
        if (isRemoved) {
            fields.remove(original);
            reserved.add("" + original.id());
        }
        if (change.matches("add|replace")) {
            fields.add(drawMessageField(1));
        } else if (change.equals("retype")) {
            DrawnType other = DrawnType.scalar(original.type().name().equals("double") ? "long" : "double");
            fields.set(fields.indexOf(original), original.withType(other));
        }
        String newName = change.equals("rename") ? "Renamed" + message.name() : message.name();
        return last.with(
                change + " in Protobuf",
                new DrawnType(Kind.MESSAGE, message.id(), newName, fields, reserved),
                isRemoved ? Stream.of(original) : Stream.of());
    }

    private DrawnType retype(DrawnType type) {
        if (type.kind() == Kind.SCALAR && OTHER_SCALARS.containsKey(type.name()) && random.nextInt(4) > 0) {
            return DrawnType.scalar(pick(OTHER_SCALARS.get(type.name())));
        } else if (type.kind() == Kind.BOX) {
            DrawnType content = retype(type.content());
            return content.isOptional() ? type : content.in(Kind.BOX, "");
        }
        return switch (type.kind()) {
            case OPTIONAL -> type.content();
            case LIST -> type.content().in(Kind.SET, "");
            case SET, ARRAY -> type.content().in(Kind.LIST, "");
            default -> type.isOptional() ? type : type.in(Kind.OPTIONAL, "");
        };
    }

    String source(int index) {
        Edition edition = editions.get(index);
        boolean hasLegacy = edition.legacy() != null;
        return (storage == Storage.WORKFLOW ? WORKFLOW : COMMON)
                .replace("ENTITY", storage == Storage.STATE ? DURABLE : EVENT_SOURCED)
                .replace("HANDLERS", HANDLERS)
                .replace("//V2", hasLegacy ? "" : "//")
                .replace("VERSION", hasLegacy ? "@Wire(version = 2)" : "")
                .replace("COUNT_TYPE", edition.hasCount() ? ", long count" : "")
                .replace("COUNT_NEXT", edition.hasCount() ? ", count + 1" : "")
                .replace("COUNT_ZERO", edition.hasCount() ? ", 0" : "")
                .replace("FIXED", index == RELEASES ? ", int fixed" : "")
                .replace("APPLY", declaresVersion(edition) ? "applyVersion(" + edition.applyVersion() + ");" : "")
                .replace("WEIGHT", "" + weights.get(index))
                .replace("SELF", name + index)
                .replace("ROOT", edition.root().toJava("T"))
                .replace("MIRROR", mirror.toJava("M"))
                .replace("LEGACY", hasLegacy ? edition.legacy().toJava("L") : "")
                .replace(
                        "TYPES",
                        edition.root().declareAll("T")
                                + mirror.declareAll("M")
                                + (hasLegacy ? edition.legacy().declareAll("L") : ""));
    }

    /** Compiles many lineages at once, because starting the compiler takes longer than one of them. */
    static ClassLoader compileInto(Path folder, List<DrawnLineage> lineages) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("-proc:none", "-nowarn"));
        for (DrawnLineage lineage : lineages) {
            for (int index = 0; index < lineage.editions.size(); index++) {
                String source =
                        "import dev.muster.sharding.*; import java.math.*; import java.time.*; import java.util.*;"
                                + " import com.google.protobuf.DynamicMessage; import "
                                + DrawnLineage.class.getPackageName() + ".*;\n" + lineage.source(index);
                arguments.add(Files.writeString(folder.resolve(lineage.name + index + ".java"), source)
                        .toString());
            }
        }
        arguments.add(declareProvider(folder, lineages).toString());
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();
        return new URLClassLoader(new URL[] {folder.toUri().toURL()}, DrawnLineage.class.getClassLoader());
    }

    private static Path declareProvider(Path folder, List<DrawnLineage> lineages) throws IOException {
        List<String> conversions = new ArrayList<>();
        for (DrawnLineage lineage : lineages) {
            for (int index = 0; index < lineage.editions.size(); index++) {
                String holder = lineage.name + index + ".";
                Edition edition = lineage.editions.get(index);
                edition.root().conversions(holder + "T").forEach(conversions::add);
                lineage.mirror.conversions(holder + "M").forEach(conversions::add);
                if (edition.legacy() != null) {
                    edition.legacy().conversions(holder + "L").forEach(conversions::add);
                }
            }
        }
        Path services = Files.createDirectories(folder.resolve("META-INF/services"));
        Files.writeString(services.resolve(ConversionProvider.class.getName()), "DrawnConversions");
        return Files.writeString(
                folder.resolve("DrawnConversions.java"),
                "import dev.muster.sharding.*; import java.util.*; public class DrawnConversions implements ConversionProvider {"
                        + " public List<Conversion> conversions() { return List.of(" + String.join(", ", conversions)
                        + "); } }");
    }

    List<Compiled> load(ClassLoader loader) throws ReflectiveOperationException {
        List<Compiled> releases = new ArrayList<>();
        for (Edition edition : editions) {
            Class<?> holder = loader.loadClass(name + releases.size());
            DrawnValue values = new DrawnValue(loader, holder.getName() + "$T");
            if (edition.legacy() != null) {
                DrawnValue legacy = new DrawnValue(loader, holder.getName() + "$L");
                UnaryOperator<Object> upcast =
                        old -> values.toObject(edition.root(), legacy.fromObject(edition.legacy(), old));
                holder.getField("upcast").set(null, upcast);
            }
            EntityType<?> type = entityTypeOf(loader.loadClass(holder.getName() + "$Store"));
            releases.add(
                    new Compiled(edition, holder, type, TestProtocols.of(type), values, weights.get(releases.size())));
        }
        return releases;
    }

    @SuppressWarnings({"unchecked", "rawtypes"})
    private EntityType<?> entityTypeOf(Class<?> store) {
        EntitySettings often = EntitySettings.defaults().withSnapshotEvery(2);
        return new EntityType(
                store,
                () -> {
                    try {
                        return store.getConstructor().newInstance();
                    } catch (ReflectiveOperationException failure) {
                        throw new IllegalStateException(failure);
                    }
                },
                switch (storage) {
                    case EVENTS -> often;
                    case TRIMMED_EVENTS -> often.withKeptEvents(1);
                    default -> EntitySettings.defaults();
                });
    }

    private <T> T pick(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }
}
