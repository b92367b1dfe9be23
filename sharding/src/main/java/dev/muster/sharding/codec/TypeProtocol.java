package dev.muster.sharding.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.codec.RequestTypes.Declared;
import dev.muster.sharding.codec.Upcasts.Downcast;
import dev.muster.sharding.saga.Run;
import dev.muster.sharding.schema.Forms;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What one entity type accepts, answers and stores: the allow-list of its requests, replies, events and state. Immutable. */
public final class TypeProtocol {
    private final String name;
    private final RequestTypes requests;
    private final Set<Class<?>> unchangeable = new HashSet<>();
    private final Set<Class<?>> unchangeablyAnswered = new HashSet<>();
    private final StoredForms events;
    private final StoredForms states;
    private final TreeSet<String> entries = new TreeSet<>();
    private final Map<Class<?>, Downcast> downcasts;
    private final Forms forms;
    private final Set<String> statedNames;
    private final boolean isNamed;
    private final boolean isDurable;
    private final boolean isEventSourced;
    private final @Nullable StateForm stateForm;
    private final List<String> steps;

    /**
     * Checks and describes an entity type.
     *
     * @param handled the request classes it has handlers for
     * @param upcasts how it reads what was stored in an earlier form
     * @throws IllegalArgumentException when a request has no handler, two types share a name, a type cannot be serialized, or a
     *     version that may be stored cannot be read
     */
    public TypeProtocol(Class<?> entity, Set<Class<?>> handled, Upcasts upcasts) {
        this(entity, handled, upcasts, List.of());
    }

    /** The same for a workflow with these steps. */
    public TypeProtocol(Class<?> entity, Set<Class<?>> handled, Upcasts upcasts, List<String> steps) {
        this.steps = List.copyOf(steps);
        this.name = WireNames.of(entity);
        this.events = new StoredForms(name, "event");
        this.states = new StoredForms(name, "state");
        this.requests = new RequestTypes(entity, handled, upcasts.requests().keySet());
        WireShape shape = new WireShape(name);
        handled.forEach(request -> addRequest(request, shape));
        upcasts.requests().forEach((earlier, upcast) -> entries.add(requests.addEarlier(earlier, upcast, shape)));
        upcasts.requestDowncasts().forEach(requests::addDowncast);
        this.isDurable = isDurable(entity);
        this.isEventSourced = EventSourcedEntity.class.isAssignableFrom(entity);
        if (Workflow.class.isAssignableFrom(entity)) {
            JavaType plan = WireCodec.types().constructType(entity).findTypeParameters(Workflow.class)[1];
            addState(WireCodec.types().constructParametricType(Run.class, plan), shape);
        } else if (isDurable) {
            addState(stateOf(DurableEntity.class, entity), shape);
        } else if (isEventSourced) {
            addEvents(entity, upcasts.applyVersion(), shape);
        }
        addEarlier(upcasts, shape);
        this.downcasts = Map.copyOf(upcasts.downcasts());
        downcasts.forEach((present, downcast) -> {
            if (!(present == DurableEntity.class ? states : events).reads(downcast.earlier())) {
                throw new IllegalArgumentException(WireNames.readable(downcast.earlier()) + ", which a downcast of "
                        + name + " makes, cannot be read; declare an upcast from it, too");
            }
        });
        events.requireAllVersions();
        states.requireAllVersions();
        this.stateForm = isEventSourced
                ? new StateForm(name, states, stateOf(EventSourcedEntity.class, entity), upcasts.applyVersion())
                : null;
        TreeSet<String> comparable = new TreeSet<>(entries);
        comparable.addAll(shape.comparableParts());
        this.forms = Forms.parse(comparable).getOrDefault(name, Forms.none(name));
        this.statedNames = Set.copyOf(shape.statedNames());
        this.isNamed = WireNames.isStated(entity);
        entries.addAll(shape.parts());
    }

    /** The entity type's name. */
    public String name() {
        return name;
    }

    /** The names of its steps, if it is a workflow. They are in no entry: members with other steps understand each other. */
    public List<String> steps() {
        return steps;
    }

    /** One line per type, sorted. */
    public List<String> entries() {
        return List.copyOf(entries);
    }

    /** The same for other releases to compare. */
    public Forms forms() {
        return forms;
    }

    /** The names of components and requests that the code states with {@link dev.muster.sharding.Wire}. */
    public Set<String> statedNames() {
        return statedNames;
    }

    /**
     * What this release stores in a new version that {@code reader} cannot read, and has no downcast for: requests that store it have to wait until
     * all members are of this release.
     */
    public List<String> awaited(Forms reader) {
        Set<String> converted = new HashSet<>();
        downcasts.keySet().forEach(type -> converted.add(type == DurableEntity.class ? name : WireNames.of(type)));
        return forms.newVersions(reader).stream()
                .filter(each -> !converted.contains(each))
                .toList();
    }

    /** Whether the code states the name of the entity type. */
    public boolean isNamed() {
        return isNamed;
    }

    /** Whether this entity type stores events. */
    public boolean isEventSourced() {
        return isEventSourced;
    }

    /** Whether this entity type stores its state as a whole. */
    public boolean isDurable() {
        return isDurable;
    }

    /** Whether anything of its entities is stored. */
    public boolean isStored() {
        return isEventSourced || isDurable;
    }

    /**
     * Checks that entities can remember what they have answered.
     *
     * @throws IllegalStateException when nothing of them is stored
     */
    public void requireStored() {
        if (!isStored()) {
            throw new IllegalStateException("once(...) is for entities that store their events or their state; " + name
                    + " stores nothing, so it could not know after a failure what it has answered");
        }
    }

    /**
     * Checks that messages can be stored for entities of a type.
     *
     * @throws IllegalArgumentException when nothing of them is stored
     */
    public static void requireRemembers(Class<?> entity) {
        requireRemembers(WireNames.of(entity), isDurable(entity) || EventSourcedEntity.class.isAssignableFrom(entity));
    }

    /** The same for entities of this type. */
    public void requireRemembers() {
        requireRemembers(name, isStored());
    }

    private static void requireRemembers(String name, boolean isStored) {
        if (!isStored) {
            throw new IllegalArgumentException(
                    name
                            + " stores nothing, so it could not know which messages it has handled; send it requests by tell(...) or ask(...)");
        }
    }

    private static boolean isDurable(Class<?> entity) {
        return DurableEntity.class.isAssignableFrom(entity) || Workflow.class.isAssignableFrom(entity);
    }

    /** Encodes a request. */
    public Encoded request(Object request) {
        Declared declared = requests.of(request.getClass());
        return new Encoded(declared.name(), declared.request().encode(request));
    }

    /**
     * Decodes a request, and upcasts it if it has an earlier form.
     *
     * @throws NotYet when this release does not know it, or something in it that matters
     */
    public Object request(Encoded encoded) {
        Declared declared = requests.of(encoded);
        Object value = declared.request().decodeWhole(encoded.cbor());
        if (value == null) {
            throw new UnserializableMessage("the request [" + encoded.name() + "] of " + name + " is null");
        }
        Function<Object, Object> upcast = declared.upcast();
        return upcast == null ? value : upcast(encoded.name(), value, upcast);
    }

    private Object upcast(String earlierName, Object earlier, Function<Object, Object> upcast) {
        String label = "the upcastRequest(...) for [" + earlierName + "] of " + name;
        Object present;
        try {
            present = upcast.apply(earlier);
        } catch (Throwable thrown) { // user code, which runs outside of the boundary around handlers
            throw new UnserializableMessage(label + " threw " + thrown, thrown);
        }
        if (present == null) {
            throw new UnserializableMessage(label + " returned null");
        }
        return present;
    }

    /** Encodes a request in the earlier form that its downcast makes; null if it has none. */
    @Nullable
    Encoded earlierRequest(Object request) {
        return requests.downcast(request);
    }

    /** The wire names of a request and of the earlier forms that are upcast to it. */
    List<String> requestNames(Class<?> request) {
        return requests.namesOf(request);
    }

    /**
     * Whether a reply that was stored for an idempotency key belongs to a request of this class, or to an earlier form of it.
     *
     * @param storedName the wire name stored with the reply, which has no version
     */
    public boolean isSameRequest(String storedName, Class<?> request) {
        return storedName.equals(WireNames.of(request))
                || requestNames(request).stream().map(Forms::plain).anyMatch(storedName::equals);
    }

    /**
     * The class of an encoded request, after its upcast if it has one.
     *
     * @throws NotYet when this release does not know it
     */
    public Class<?> requestClass(Encoded encoded) {
        return requests.of(encoded).type();
    }

    /** Encodes the reply to a request. */
    public Cbor reply(Class<?> request, @Nullable Object reply) {
        return requests.of(request).reply().encode(reply);
    }

    /** Decodes the reply to a request. */
    public @Nullable Object reply(Class<?> request, Cbor reply) {
        return requests.of(request).reply().decode(reply);
    }

    /** Whether a request of that class may go to an entity of this process as it is: nobody can change it. */
    public boolean travelsAsIs(Class<?> request) {
        return unchangeable.contains(request);
    }

    /** Whether the reply to a request of that class may go to who asked in this process as it is. */
    public boolean replyTravelsAsIs(Class<?> request) {
        return unchangeablyAnswered.contains(request);
    }

    /** Encodes an event. */
    public Encoded event(Object event) {
        return events.encoded(WireNames.of(event.getClass()), event);
    }

    /** The event in the earlier form that the entity's code makes of it, encoded; null if it makes none. */
    @Nullable
    Encoded earlierEvent(Object event) {
        Downcast downcast = downcasts.get(event.getClass());
        return downcast == null
                ? null
                : events.encodedEarlier(
                        WireNames.of(downcast.earlier()), downcast.function().apply(event));
    }

    /** The state in the earlier form that the entity's code makes of it, encoded; null if it makes none. */
    @Nullable
    Encoded earlierState(Object state) {
        Downcast downcast = downcasts.get(DurableEntity.class);
        return downcast == null
                ? null
                : states.encodedEarlier(name, downcast.function().apply(state));
    }

    /** Decodes an event, stored in whatever form. */
    public Object event(Encoded stored) {
        return events.decoded(stored);
    }

    /** Encodes an event as a release has stored it in which its class was what it is here: in the present form, or an earlier one. */
    public Encoded storedEvent(Object event) {
        return events.encodedAsStored(WireNames.of(event.getClass()), event);
    }

    /**
     * The same for a state.
     *
     * @throws UnserializableMessage also when the events must say what it lacks
     */
    public Encoded storedState(Object state) {
        Encoded stored = states.encodedAsStored(name, state);
        if (stateForm != null && !stateForm.doesWithoutEvents(stored)) {
            throw new UnserializableMessage(
                    "the state [" + stored.name() + "] of " + name
                            + " lacks a component, so it is made anew of its events; where they are deleted, the entity does not start: give"
                            + " the state the next @Wire(version = ...), and say by upcastState(...) what the former one means");
        }
        return stored;
    }

    /** Encodes the state. */
    public Encoded state(Object value) {
        return states.encoded(name, value);
    }

    /** What another release has put into a stored state of the present form. */
    public KeptComponents keptIn(Encoded stored) {
        JavaType type = states.typeOf(stored.name());
        return type == null || !states.isPresent(name, stored.name())
                ? KeptComponents.NONE
                : KeptComponents.of(type, stored);
    }

    /** Decodes the state, stored in whatever form. */
    public Object state(Encoded stored) {
        return states.decoded(stored);
    }

    /** The form of the state of an entity type that stores events. */
    public StateForm stateForm() {
        if (stateForm == null) {
            throw new AssertionError(name + " stores no events");
        }
        return stateForm;
    }

    private void addRequest(Class<?> request, WireShape shape) {
        entries.add(requests.add(request, shape));
        if (WireShape.isUnchangeable(requests.of(request).request().type())) {
            unchangeable.add(request);
        }
        if (WireShape.isUnchangeable(requests.of(request).reply().type())) {
            unchangeablyAnswered.add(request);
        }
    }

    private void addEarlier(Upcasts upcasts, WireShape shape) {
        upcasts.forEach(
                (earlier, upcast) -> {
                    JavaType type = WireCodec.types().constructType(earlier);
                    events.addEarlier(WireNames.of(earlier), type, upcast);
                    describeEarlier("event " + WireNames.of(earlier), type, shape);
                },
                (earlier, upcast) -> {
                    JavaType type = WireCodec.types().constructType(earlier);
                    states.addEarlier(name, type, upcast);
                    describeEarlier("state", type, shape);
                });
    }

    private void addState(JavaType type, WireShape shape) {
        states.addPresent(name, type);
        entries.add(versioned(name + " state", type) + " " + shape.describe(type, "the state of " + name));
    }

    private static JavaType stateOf(Class<?> kind, Class<?> entity) {
        return WireCodec.types().constructType(entity).findTypeParameters(kind)[1];
    }

    private void describeEarlier(String what, JavaType type, WireShape shape) {
        String where = "the earlier form " + WireNames.readable(type.getRawClass());
        String form = Component.isRecordLike(type.getRawClass())
                ? shape.components(type, where)
                : " " + shape.describe(type, where);
        entries.add(versioned(name + " earlier " + what, type) + form);
    }

    private static String versioned(String plain, JavaType type) {
        return StoredForms.name(plain, WireNames.version(type.getRawClass()));
    }

    private void addEvents(Class<?> entity, int applyVersion, WireShape shape) {
        JavaType[] parameters = WireCodec.types().constructType(entity).findTypeParameters(EventSourcedEntity.class);
        for (Class<?> event : WireNames.leaves(parameters[2].getRawClass())) {
            if (!Component.isRecordLike(event) || event.getTypeParameters().length > 0) {
                throw new IllegalArgumentException("the event " + WireNames.readable(event) + " of " + name
                        + " must be a record without type parameters" + WireShape.kotlinHint(event));
            }
            JavaType type = WireCodec.types().constructType(event);
            events.addPresent(WireNames.of(event), type);
            entries.add(versioned(name + " event " + WireNames.of(event), type)
                    + shape.components(type, WireNames.readable(event)));
        }
        addState(stateOf(EventSourcedEntity.class, entity), shape);
        if (applyVersion > 1) { // where nobody says so, the hash is as it always was
            entries.add(name + " apply " + applyVersion);
        }
    }
}
