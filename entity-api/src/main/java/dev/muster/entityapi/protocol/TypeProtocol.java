package dev.muster.entityapi.protocol;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.codec.CanonicalEncoding;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.CollectionNotes;
import dev.muster.entityapi.codec.Component;
import dev.muster.entityapi.codec.DeclaredConversions;
import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.codec.EarlierForms;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.FieldNormalizer;
import dev.muster.entityapi.codec.InitialValues;
import dev.muster.entityapi.codec.KotlinClass;
import dev.muster.entityapi.codec.Mappers;
import dev.muster.entityapi.codec.NullOptionals;
import dev.muster.entityapi.codec.PlainCanonicalEncoder;
import dev.muster.entityapi.codec.PresenceMarks;
import dev.muster.entityapi.codec.ProtobufPlaces;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.codec.SchemaDescriber;
import dev.muster.entityapi.codec.StateStructure;
import dev.muster.entityapi.codec.StateStructure.Use;
import dev.muster.entityapi.codec.TypeCodec;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.RequestTypes.RequestType;
import dev.muster.entityapi.protocol.UpcastRegistry.Downcast;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.entityapi.schema.Namesakes;
import dev.muster.entityapi.schema.UnreadComponent;
import dev.muster.entityapi.spi.StoresState;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.UnserializableMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The protocol of one entity type: the allowlist of its requests, replies, events and state, with their codecs.
 * Immutable.
 *
 * <p>The constructor validates all of these types and describes each in a <em>protocol line</em>. Nodes hash, exchange
 * and store these lines to compare releases, so their format must not change.
 */
public final class TypeProtocol {
    private final String name;
    private final RequestTypes requests;
    private final Set<Class<?>> immutableRequests = new HashSet<>();
    private final Set<Class<?>> requestsWithImmutableReply = new HashSet<>();
    private final Set<Class<?>> mutableEvents = new HashSet<>();
    private final Map<Class<?>, JavaType> eventsWithOptionals = new HashMap<>();
    private boolean hasMutableState;

    private boolean hasOptionalInState;
    private @Nullable JavaType stateType;

    private final VersionedCodec events;
    private final VersionedCodec states;
    private final TreeSet<String> protocolLines = new TreeSet<>();

    /** The lines of the requests, the events and the state, with the provisional numbers of {@link Namesakes}. */
    private final List<String> numberedLines = new ArrayList<>();

    private final Map<Class<?>, Downcast> downcasts;
    private final EntitySchema schema;
    private final Set<String> explicitNames;
    private final List<Class<?>> classesWithDefaults;
    private final List<String> protobufLines;
    private final boolean hasExplicitName;
    private final boolean isDurable;
    private final boolean isEventSourced;
    private final @Nullable SnapshotSchema snapshotSchema;
    private final @Nullable ProcessType process;
    private final Set<String> queryNames;

    /**
     * Validates and describes an entity type.
     *
     * @param handledRequests the request classes that the entity has handlers for
     * @param upcasts the conversions from and to legacy versions
     * @throws IllegalArgumentException if a request has no handler, two types share a name, a type cannot be
     *     serialized, or a version that may be stored cannot be read
     */
    public TypeProtocol(Class<?> entityClass, Set<Class<?>> handledRequests, UpcastRegistry upcasts) {
        this(entityClass, handledRequests, Set.of(), upcasts, null);
    }

    /** Validates and describes an entity type that may be a process. */
    public TypeProtocol(
            Class<?> entityClass,
            Set<Class<?>> handledRequests,
            Set<Class<?>> queries,
            UpcastRegistry upcasts,
            @Nullable ProcessType process) {
        this.queryNames = queries.stream().map(WireNames::nameOf).collect(Collectors.toUnmodifiableSet());
        this.process = process;
        this.name = WireNames.nameOf(entityClass);
        this.events = new VersionedCodec(name, "event");
        this.states = new VersionedCodec(name, "state");
        this.requests = new RequestTypes(
                entityClass, handledRequests, upcasts.requestUpcasts().keySet());
        Namesakes namesakes = new Namesakes();
        SchemaDescriber describer = new SchemaDescriber(name, namesakes);
        this.isDurable = isDurable(entityClass);
        this.isEventSourced = EventSourcedEntity.class.isAssignableFrom(entityClass);
        describer.collectProblems(() -> {
            addTypes(entityClass, handledRequests, upcasts, describer);
            return name;
        });
        requests.findWritableReplies(this::canWriteBack);
        this.downcasts = Map.copyOf(upcasts.downcasts());
        downcasts.forEach((current, downcast) -> {
            if (!(current == DurableEntity.class ? states : events).canDecode(downcast.legacy())) {
                throw new IllegalArgumentException(WireNames.displayName(downcast.legacy())
                        + ", the result of a downcast of " + name + ", cannot be read; declare an upcast from it, too");
            }
        });
        events.requireAllVersionsReadable();
        states.requireAllVersionsReadable();
        TreeSet<String> numbered = new TreeSet<>(numberedLines);
        numbered.addAll(describer.comparableLines());
        numberedLines.forEach(line -> protocolLines.add(Namesakes.withoutNumbers(line)));
        VersionedCodec stored = isEventSourced ? events : states;
        this.schema = EntitySchema.of(
                        name,
                        numbered.stream()
                                .map(Namesakes::withoutNumbers)
                                .distinct()
                                .toList(),
                        stored.describeContents(true),
                        stored.describeContents(false),
                        describer.declaredChanges())
                .withNumbers(namesakes.toMarks(numbered));
        this.snapshotSchema = isEventSourced
                ? new SnapshotSchema(
                        schema,
                        states,
                        resolveStateType(EventSourcedEntity.class, entityClass),
                        upcasts.applyVersion(),
                        ApplyCode.of(entityClass, List.of(states, events), upcasts.hasApplyVersion()))
                : null;
        this.explicitNames = Set.copyOf(describer.explicitNames());
        this.classesWithDefaults = List.copyOf(describer.classesWithDefaults());
        this.hasExplicitName = WireNames.hasExplicitName(entityClass);
        protocolLines.addAll(describer.hashedLines());
        this.protobufLines = describeProtobuf();
        protocolLines.addAll(protobufLines);
    }

    private ProtobufPlaces placesInStoredData() {
        ProtobufPlaces places = new ProtobufPlaces();
        events.forEachVersion((version, type) -> places.add("event:" + version, type));
        states.forEachVersion((version, type) -> places.add("state:" + version, type));
        return places;
    }

    private List<String> describeProtobuf() {
        ProtobufPlaces places = placesInStoredData();
        for (RequestType type : requests.all()) {
            places.add("request:" + type.name(), type.request().type());
            places.add("reply:" + type.name(), type.reply().type());
        }
        return places.toLines(name);
    }

    /** Returns those of the protocol lines that describe Protobuf messages. */
    public List<String> protobufLines() {
        return protobufLines;
    }

    /** Returns the wire name of the entity type. */
    public String name() {
        return name;
    }

    /**
     * Returns the step names of a process. They are not part of the protocol lines, because members with different
     * steps can still communicate.
     */
    public List<String> steps() {
        return process == null ? List.of() : process.steps();
    }

    /** Returns null unless the entities are processes. */
    public @Nullable ProcessType process() {
        return process;
    }

    /** Returns whether a request, which may still be encoded, starts a process of this type. */
    public boolean startsProcess(Object request) {
        return process != null
                && process.isStart(
                        request instanceof EncodedValue encoded
                                ? encoded.name()
                                : WireNames.nameOf(request.getClass()));
    }

    /** Returns the protocol lines, one for each type, in sorted order. */
    public List<String> protocolLines() {
        return List.copyOf(protocolLines);
    }

    /** Describes the events and the state, with their legacy versions and the types that they contain. */
    public List<String> describeStoredTypes() {
        TreeSet<String> lines = new TreeSet<>(events.describeContents(true));
        lines.addAll(states.describeContents(true));
        protocolLines.stream()
                .filter(line -> EntitySchema.subjectOf(line).matches("(earlier )?(event .*|state)"))
                .forEach(lines::add);
        lines.addAll(placesInStoredData().toLines(name));
        return List.copyOf(lines);
    }

    /** Returns the schema that is compared with other releases. */
    public EntitySchema schema() {
        return schema;
    }

    /** Returns the component and request names that are set explicitly with {@link dev.muster.sharding.Wire}. */
    public Set<String> explicitNames() {
        return explicitNames;
    }

    /**
     * Returns the names of the events or state that this release stores in a new version that {@code readerSchema}
     * cannot read, and that have no downcast. Requests that would store them must wait until all members run this
     * release.
     */
    public List<String> findVersionsWithoutDowncast(EntitySchema readerSchema) {
        Set<String> withDowncast = new HashSet<>();
        downcasts
                .keySet()
                .forEach(type -> withDowncast.add(type == DurableEntity.class ? name : WireNames.nameOf(type)));
        return schema.findUnreadableNewVersions(readerSchema).stream()
                .filter(baseName -> !withDowncast.contains(baseName))
                .toList();
    }

    /** Returns whether a bean or a Kotlin class gives a component an initial value that depends on the clock or on chance. */
    public boolean hasChangingInitialValue(UnreadComponent component) {
        return classesWithDefaults.stream()
                .filter(type -> WireNames.nameOf(type).equals(component.recordName()))
                .anyMatch(type -> InitialValues.isChanging(type, component.name()));
    }

    /** Returns whether the name of the entity type is set explicitly with {@code @Wire}. */
    public boolean hasExplicitName() {
        return hasExplicitName;
    }

    public boolean isEventSourced() {
        return isEventSourced;
    }

    /** Returns whether the entity type stores its whole state, as durable entities and workflows do. */
    public boolean isDurable() {
        return isDurable;
    }

    /** Returns whether the entity type stores events or state. */
    public boolean isPersistent() {
        return isEventSourced || isDurable;
    }

    /**
     * Verifies that entities of this type can store replies for idempotency keys.
     *
     * @throws IllegalStateException if the type is not persistent
     */
    public void requireIdempotencySupport() {
        requireIdempotencySupport(name, isPersistent());
    }

    /** Does the same for the entities of a class. */
    public static void requireIdempotencySupport(Class<?> entityClass) {
        requireIdempotencySupport(WireNames.nameOf(entityClass), isPersistent(entityClass));
    }

    private static void requireIdempotencySupport(String name, boolean isPersistent) {
        if (!isPersistent) {
            throw new IllegalStateException("once(...) is for entities that store their events or their state; " + name
                    + " stores nothing, so it would lose its replies after a failure");
        }
    }

    /**
     * Verifies that entities of a class can receive outbox messages, which requires a stored inbox.
     *
     * @throws IllegalArgumentException if the class is not persistent
     */
    public static void requireInboxSupport(Class<?> entityClass) {
        requireInboxSupport(WireNames.nameOf(entityClass), isPersistent(entityClass));
    }

    private static boolean isPersistent(Class<?> entityClass) {
        return isDurable(entityClass) || EventSourcedEntity.class.isAssignableFrom(entityClass);
    }

    /** Verifies that entities of this type can receive outbox messages. */
    public void requireInboxSupport() {
        requireInboxSupport(name, isPersistent());
    }

    private static void requireInboxSupport(String name, boolean isPersistent) {
        if (!isPersistent) {
            throw new IllegalArgumentException(
                    name
                            + " stores nothing, so it could not know which messages it has handled; send it requests by tell(...) or ask(...)");
        }
    }

    private static boolean isDurable(Class<?> entityClass) {
        return entityClass.isAnnotationPresent(StoresState.class);
    }

    /** Encodes a request so that equal requests have equal bytes. See {@link CanonicalEncoding}. */
    public EncodedValue encodeRequestCanonically(Object request) {
        RequestTypes.RequestType type = requests.getByClass(request.getClass());
        return new EncodedValue(type.name(), PlainCanonicalEncoder.encode(type.request(), request));
    }

    /** Tests the canonical encodings that decode to a request, which may still be encoded. See {@link EarlierForms}. */
    public boolean anyEarlierFormMatches(Object request, Predicate<EncodedValue> test) {
        try {
            Object decoded = request instanceof EncodedValue encoded ? decodeAsFingerprinted(encoded) : request;
            RequestType type = requests.getByClass(decoded.getClass());
            return EarlierForms.anyMatch(
                    type.request(), decoded, form -> test.test(new EncodedValue(type.name(), form)));
        } catch (Throwable unreadable) { // Constructors and accessors are user code.
            return false;
        }
    }

    /** A fingerprint tells an empty collection from a missing one, so this does not fill one in. */
    private Object decodeAsFingerprinted(EncodedValue encoded) {
        Object whole = decodeRequest(encoded);
        RequestType type = requests.getByWireName(encoded);
        return type.upcast() == null ? Objects.requireNonNull(type.request().decodeCanonical(encoded.cbor())) : whole;
    }

    public EncodedValue encodeRequest(Object request) {
        RequestType requestType = requests.getByClass(request.getClass());
        return new EncodedValue(requestType.name(), requestType.request().encode(request));
    }

    /** Encodes a request for another node, whose release may lack some of its components. */
    public EncodedValue encodeSentRequest(Object request) {
        RequestType requestType = requests.getByClass(request.getClass());
        return new EncodedValue(requestType.name(), requestType.request().encodeWithMarks(request));
    }

    /** Returns the names of the components of a stored request that look empty, but have a value. */
    public Set<String> findMarkedComponents(EncodedValue stored) {
        if (!schema.readableRequestNames().contains(stored.name())) {
            return Set.of(); // A forwarder passes on what another release has encoded.
        }
        TypeCodec codec = requests.getByWireName(stored).request();
        try {
            return PresenceMarks.findMarkedNames(
                    codec.encodeWithMarks(Objects.requireNonNull(codec.decode(stored.cbor()))));
        } catch (UnserializableMessage fromOtherRelease) {
            return Set.of();
        }
    }

    /** Encodes an outbox message or a reminder, which must be read back whole. */
    public EncodedValue encodeStoredRequest(Object request) {
        RequestType requestType = requests.getByClass(request.getClass());
        return new EncodedValue(requestType.name(), requestType.request().encodeForStorage(request));
    }

    /**
     * Decodes a request, and upcasts it if it has a legacy version.
     *
     * @throws ReleaseMismatchException if this release does not have the request, or the request has an unknown part
     *     that is not empty
     */
    public Object decodeRequest(EncodedValue encoded) {
        RequestType requestType = requests.getByWireName(encoded);
        Object value = requestType.request().decodeStrict(encoded.cbor());
        if (value == null) {
            throw new UnserializableMessage("the request [" + encoded.name() + "] of " + name + " is null");
        }
        Function<Object, Object> upcast = requestType.upcast();
        return upcast == null ? value : applyRequestUpcast(encoded.name(), value, upcast);
    }

    /** Decodes a request, which need not be encoded, as its own version and with a report. */
    public Decoded readRequest(Object request) {
        EncodedValue encoded = request instanceof EncodedValue sent ? sent : encodeRequest(request);
        return requests.getByWireName(encoded).request().read(encoded.name(), encoded.cbor());
    }

    private Object applyRequestUpcast(String legacyName, Object legacy, Function<Object, Object> upcast) {
        String label = "the upcastRequest(...) for [" + legacyName + "] of " + name;
        Object current;
        try {
            current = upcast.apply(legacy);
        } catch (Throwable thrown) { // user code, which runs outside the error boundary around handlers
            throw new UnserializableMessage(label + " threw " + thrown, thrown);
        }
        if (current == null) {
            throw new UnserializableMessage(label + " returned null");
        }
        return current;
    }

    /** Downcasts a request and encodes the result; returns null if it has no downcast. */
    @Nullable
    EncodedValue encodeDowncastRequest(Object request) {
        return requests.encodeDowncast(request);
    }

    public Class<?> entityClass() {
        return requests.entityClass();
    }

    /** Returns a request class and the legacy versions that are upcast to it; empty if the request has no handler. */
    public List<Class<?>> requestVersions(Class<?> request) {
        return requests.versionsOf(request);
    }

    /** Returns the wire names of a request and of the legacy versions that are upcast to it. */
    List<String> requestWireNames(Class<?> request) {
        return requests.wireNamesOf(request);
    }

    /**
     * Returns whether a reply that was stored for an idempotency key belongs to a request of this class, or to a legacy
     * version of it.
     *
     * @param storedName the wire name that was stored with the reply, which has no version
     */
    public boolean isSameRequest(String storedName, Class<?> request) {
        return storedName.equals(WireNames.nameOf(request))
                || requestWireNames(request).stream()
                        .map(EntitySchema::stripVersion)
                        .anyMatch(storedName::equals);
    }

    /**
     * Returns the class of an encoded request, after its upcast if it has one.
     *
     * @throws ReleaseMismatchException if this release does not have the request
     */
    public Class<?> requestClass(EncodedValue encoded) {
        return requests.getByWireName(encoded).type();
    }

    /** Returns whether a request's reply type is {@code Void}. */
    public boolean hasVoidReply(Class<?> request) {
        Class<?> reply = requests.getByClass(request).reply().type().getRawClass();
        return reply == Void.class || KotlinClass.isUnit(reply);
    }

    public Cbor encodeReply(Class<?> request, @Nullable Object reply) {
        return encodeReply(request, reply, false);
    }

    /** Encodes a reply that is stored for a repeated request, and must be read back whole. */
    public Cbor encodeStoredReply(Class<?> request, @Nullable Object reply) {
        return encodeReply(request, reply, true);
    }

    private Cbor encodeReply(Class<?> request, @Nullable Object reply, boolean isStored) {
        try {
            return requests.encodeReply(request, reply, isStored);
        } catch (UnserializableMessage unserializable) {
            throw unserializable;
        } catch (Throwable thrown) { // Accessors are user code, and Jackson does not wrap an Error.
            throw new UnserializableMessage(
                    "the reply to " + WireNames.displayName(request) + " cannot be encoded: " + thrown, thrown);
        }
    }

    /** Returns whether the request with a wire name could replace stored data with a part of a reply. */
    public boolean canWriteBack(String requestName) {
        return process == null || !process.isBuiltIn(requestName);
    }

    /** Returns whether a request can contain a record of this class, with which a caller could replace a stored one. */
    boolean canSend(Class<?> record) {
        return requests.canContain(record);
    }

    public Decoded decodeReply(Class<?> request, Cbor reply) {
        RequestType type = requests.getByClass(request);
        return type.reply().read(type.name(), reply);
    }

    /**
     * Returns whether requests of this class are deeply immutable, so that they can be passed to a local entity without
     * being copied.
     */
    public boolean isImmutableRequest(Class<?> request) {
        return immutableRequests.contains(request);
    }

    /**
     * Returns whether replies to this request class are deeply immutable, so that they can be passed to a local caller
     * without being copied.
     */
    public boolean hasImmutableReply(Class<?> request) {
        return requestsWithImmutableReply.contains(request);
    }

    /** Returns whether a remote caller would get an empty {@code Optional} for a reply of null. */
    public boolean hasOptionalReply(Class<?> request) {
        return WireCodec.isOptional(requests.getByClass(request).reply().type());
    }

    /** Returns whether the type of the state allows changes in place, as a collection does. */
    public boolean hasMutableState() {
        return hasMutableState;
    }

    /**
     * Replaces the events that could share a collection with the state by copies. Changing the state in place would
     * otherwise change such an event while it is applied, and a replay would give another result. So would an event
     * with null for an {@code Optional}.
     */
    public List<Object> detachFromState(List<Object> newEvents) {
        return (!hasMutableState || mutableEvents.isEmpty()) && eventsWithOptionals.isEmpty()
                ? newEvents
                : newEvents.stream()
                        .map(event -> needsCopy(event)
                                ? decodeEvent(encodeEvent(event)).valueEvenIfPartial()
                                : event)
                        .toList();
    }

    private boolean needsCopy(Object event) {
        JavaType withOptionals = eventsWithOptionals.get(event.getClass());
        return (hasMutableState && mutableEvents.contains(event.getClass()))
                || (withOptionals != null && NullOptionals.find(event, withOptionals) != null);
    }

    public EncodedValue encodeEvent(Object event) {
        return events.encodeCurrent(WireNames.nameOf(event.getClass()), event);
    }

    /** Downcasts an event and encodes the result; returns null if it has no downcast. */
    @Nullable
    EncodedValue encodeDowncastEvent(Object event) {
        Downcast downcast = downcasts.get(event.getClass());
        return downcast == null
                ? null
                : events.encodeLegacy(
                        WireNames.nameOf(downcast.legacy()),
                        downcast.legacy(),
                        downcast.function().apply(event));
    }

    /** Downcasts the state and encodes the result; returns null if it has no downcast. */
    @Nullable
    EncodedValue encodeDowncastState(Object state) {
        Downcast downcast = downcasts.get(DurableEntity.class);
        return downcast == null
                ? null
                : states.encodeLegacy(
                        name, downcast.legacy(), downcast.function().apply(state));
    }

    /** Returns whether this release reads the event with this name and version. */
    public boolean hasEvent(String storedName) {
        return events.canDecode(storedName);
    }

    /** Decodes a stored event of any version, and upcasts it to the current one. */
    public Decoded decodeEvent(EncodedValue stored) {
        return events.decodeAndUpcast(stored);
    }

    /**
     * Encodes an event under the current or legacy version that its class declares, to simulate stored data in tests.
     */
    public EncodedValue encodeEventAsDeclaredVersion(Object event) {
        return events.encodeAsDeclaredVersion(WireNames.nameOf(event.getClass()), event);
    }

    /**
     * Encodes a state under the current or legacy version that its class declares, to simulate stored data in tests.
     *
     * @throws UnserializableMessage if it cannot be encoded, or if it lacks a component that only a replay of the
     *     events could supply
     */
    public EncodedValue encodeStateAsDeclaredVersion(Object state) {
        EncodedValue stored = states.encodeAsDeclaredVersion(name, state);
        if (snapshotSchema != null && !snapshotSchema.isUsableWithoutEvents(stored)) {
            throw new UnserializableMessage("the state [" + stored.name() + "] of " + name
                    + " lacks a component, so it is rebuilt from its events, and the entity cannot "
                    + "start if they were deleted; give the state the next @Wire(version = ...), and "
                    + "convert the previous version with upcastState(...)");
        }
        return stored;
    }

    /**
     * Returns the state with which an entity must continue once it has stored this one. That is the same object, unless a
     * restart would read something else. See {@link StateStructure}.
     *
     * @throws UnserializableMessage if a decoded copy would differ, and cannot take the place of the state
     */
    public Object toRestartedState(Object state, Use use) {
        if (process != null) {
            return state;
        }
        StateStructure structure = hasMutableState ? new StateStructure(state, use) : null;
        String nullOptional = findNullOptional(state);
        if (nullOptional == null && (structure == null || !structure.isSuspicious())) {
            return state;
        }
        Object copy = decodeState(encodeState(state)).valueEvenIfPartial();
        Optional<String> loss = findDifference(nullOptional, structure, copy);
        if (loss.isEmpty()) {
            return state;
        }
        Object next = copy;
        if (use != Use.SNAPSHOT) {
            if (structure != null && structure.hasTransients() && overrides("onActivate")) {
                // A copy would lack what onActivate has put into transient fields.
                FieldNormalizer.normalize(state, copy);
                next = state;
                loss = findDifference(findNullOptional(state), new StateStructure(state, use), copy);
            } else {
                loss = Optional.ofNullable(structure).flatMap(found -> found.findLoss(() -> copy));
            }
        }
        if (loss.isPresent()) {
            throw new UnserializableMessage("the state of " + name + " would not be read back whole: " + loss.get());
        }
        return next;
    }

    private Optional<String> findDifference(
            @Nullable String nullOptional, @Nullable StateStructure structure, Object copy) {
        return nullOptional != null && findNullOptional(copy) == null
                ? Optional.of(
                        nullOptional + " has null for an Optional, which would become empty. Use Optional.empty()")
                : Optional.ofNullable(structure).flatMap(found -> found.findAnyLoss(copy));
    }

    /** Returns whether the entity's class overrides the callback of {@link Entity} with that name. */
    public boolean overrides(String callback) {
        return Stream.<Class<?>>iterate(entityClass(), type -> type != Entity.class, Class::getSuperclass)
                .flatMap(type -> Stream.of(type.getDeclaredMethods()))
                .anyMatch(method -> method.getName().equals(callback));
    }

    private @Nullable String findNullOptional(Object state) {
        return hasOptionalInState && stateType != null ? NullOptionals.find(state, stateType) : null;
    }

    /** Encodes the state of an event-sourced entity, or throws if it would not be read back exactly. */
    public EncodedValue encodeSnapshot(Object state) {
        return encodeState(toRestartedState(state, Use.SNAPSHOT));
    }

    public EncodedValue encodeState(Object value) {
        if (process == null) {
            return tag(states.encodeCurrent(name, value), value);
        }
        process.requireReadable(value);
        return states.encodeCurrent(name, value, TypeCodec::encodeReadable);
    }

    /** Encodes a state only to show, measure or compare it, so it need not be read back whole. */
    public EncodedValue encodeStateUnchecked(Object value) {
        return tag(states.encodeCurrent(name, value, TypeCodec::encodeReadable), value);
    }

    private EncodedValue tag(EncodedValue encoded, Object state) {
        return stateType == null ? encoded : CollectionNotes.tag(encoded, state, stateType);
    }

    /** Returns whether the upcast of a downcast event, or of the state of a durable entity, gives the original back. */
    boolean restores(EncodedValue legacy, EncodedValue original) {
        return (isEventSourced ? events : states).restores(legacy, original);
    }

    /** Returns the same as {@link #restores} for a request. */
    boolean restoresRequest(EncodedValue legacy, EncodedValue original) {
        RequestType type = requests.getByWireName(original);
        Object restored = decodeRequest(legacy);
        return type.type().isInstance(restored) && type.request().encodesTo(restored, original.cbor());
    }

    /** Decodes a stored state of any version, and upcasts it to the current one. */
    public Decoded decodeState(EncodedValue stored) {
        return states.decodeAndUpcast(stored);
    }

    /** Is like {@link #decodeState} for a reader other than the entity, which may modify the collections of its copy. */
    public Decoded decodeStateCopy(EncodedValue stored) {
        return states.decodeModifiableAndUpcast(stored);
    }

    /**
     * Decodes a stored event, or the stored state of a durable entity, and also reports every changed value and a
     * failure. No upcast runs. This is too slow for anything but a check at startup.
     */
    public Decoded readExactly(EncodedValue stored) {
        return (isEventSourced ? events : states).readExactly(stored);
    }

    /** Decodes a stored event, or the stored state of a durable entity, as its own version. */
    public Decoded readWithoutUpcast(EncodedValue stored) {
        return (isEventSourced ? events : states).read(stored);
    }

    /** Does the same as {@link #readExactly} for a stored request that this release has. */
    public Decoded readRequestExactly(EncodedValue stored) {
        return requests.getByWireName(stored).request().readExactly(stored.name(), stored.cbor());
    }

    /** Does the same as {@link #readExactly} for the stored reply to a request. */
    public Decoded readReplyExactly(EncodedValue request, Cbor reply) {
        return requests.getByWireName(request).reply().readExactly(request.name(), reply);
    }

    /** Returns the snapshot schema. The entity type must be event sourced. */
    public SnapshotSchema snapshotSchema() {
        if (snapshotSchema == null) {
            throw new AssertionError(name + " is not event sourced");
        }
        return snapshotSchema;
    }

    private void addTypes(
            Class<?> entityClass, Set<Class<?>> handledRequests, UpcastRegistry upcasts, SchemaDescriber describer) {
        // An invalid declaration must stop the start even if this type has only scalars.
        DeclaredConversions unused = Mappers.declarationsFor(entityClass);
        handledRequests.forEach(request -> addRequest(request, describer));
        upcasts.requestUpcasts()
                .forEach((legacy, upcast) -> numberedLines.add(requests.addLegacy(legacy, upcast, describer)));
        upcasts.requestDowncasts().forEach(requests::addDowncast);
        if (process != null) {
            addState(process.stateType(), describer);
        } else if (isDurable) {
            addState(resolveStateType(DurableEntity.class, entityClass), describer);
        } else if (isEventSourced) {
            addEvents(entityClass, upcasts.applyVersion(), describer);
        }
        addLegacyVersions(upcasts, describer);
    }

    private void addRequest(Class<?> request, SchemaDescriber describer) {
        numberedLines.add(requests.add(request, describer));
        if (SchemaDescriber.isDeeplyImmutable(
                requests.getByClass(request).request().type())) {
            immutableRequests.add(request);
        }
        if (SchemaDescriber.isDeeplyImmutable(
                requests.getByClass(request).reply().type())) {
            requestsWithImmutableReply.add(request);
        }
    }

    private void addLegacyVersions(UpcastRegistry upcasts, SchemaDescriber describer) {
        upcasts.forEachUpcast(
                (legacy, upcast) -> {
                    JavaType type = WireCodec.typeFactory().constructType(legacy);
                    events.addLegacy(WireNames.nameOf(legacy), type, upcast);
                    addLegacyLine(
                            "event " + WireNames.nameOf(legacy), type, EventEnvelope.storedTypeOf(type), describer);
                },
                (legacy, upcast) -> {
                    JavaType type = WireCodec.typeFactory().constructType(legacy);
                    states.addLegacy(name, type, upcast);
                    addLegacyLine("state", type, type, describer);
                    if (Component.isRecordLike(legacy)) {
                        describer.recordDeclaredChange(
                                EntitySchema.legacyStateRecordName(withVersion(name, type)), legacy);
                    }
                });
    }

    private void addState(JavaType type, SchemaDescriber describer) {
        // The steps of a process get copies, which they may modify.
        states.addCurrent(name, type, process == null ? TypeCodec::ofState : TypeCodec::of);
        hasMutableState = !SchemaDescriber.isDeeplyImmutable(type);
        numberedLines.add(withVersion(name + " state", type) + " " + describer.describe(type, "the state of " + name));
        hasOptionalInState = NullOptionals.canOccurIn(type);
        stateType = type;
    }

    private static JavaType resolveStateType(Class<?> baseClass, Class<?> entityClass) {
        return WireCodec.typeFactory().constructType(entityClass).findTypeParameters(baseClass)[1];
    }

    private void addLegacyLine(String subject, JavaType type, JavaType stored, SchemaDescriber describer) {
        String location = "the earlier form " + WireNames.displayName(type.getRawClass());
        String description = Component.isRecordLike(stored.getRawClass())
                ? describer.describeComponents(stored, location)
                : " " + describer.describe(stored, location);
        numberedLines.add(withVersion(name + " earlier " + subject, type) + description);
    }

    private static String withVersion(String baseName, JavaType type) {
        return WireNames.versionedName(baseName, WireNames.versionOf(type.getRawClass()));
    }

    private void addEvents(Class<?> entityClass, int applyVersion, SchemaDescriber describer) {
        JavaType[] parameters =
                WireCodec.typeFactory().constructType(entityClass).findTypeParameters(EventSourcedEntity.class);
        for (Class<?> event : WireNames.leafSubtypes(parameters[2].getRawClass())) {
            if (!(Component.isRecordLike(event) || EventEnvelope.appliesTo(event))
                    || event.getTypeParameters().length > 0) {
                throw new IllegalArgumentException("the event " + WireNames.displayName(event) + " of " + name
                        + " must be a record without type parameters" + SchemaDescriber.recordHint(event));
            }
            JavaType type = WireCodec.typeFactory().constructType(event);
            events.addCurrent(WireNames.nameOf(event), type, TypeCodec::of);
            numberedLines.add(withVersion(name + " event " + WireNames.nameOf(event), type)
                    + describer.describeComponents(EventEnvelope.storedTypeOf(type), WireNames.displayName(event)));
            if (!SchemaDescriber.isDeeplyImmutable(type)) {
                mutableEvents.add(event);
            }
            if (NullOptionals.canOccurIn(type)) {
                eventsWithOptionals.put(event, type);
            }
        }
        addState(resolveStateType(EventSourcedEntity.class, entityClass), describer);
        if (applyVersion > 1) { // version 1 has no line, so that existing protocol hashes do not change
            numberedLines.add(name + " apply " + applyVersion);
        }
    }

    /** Returns the wire names of the requests that are registered with {@code onQuery}. */
    public Set<String> queryNames() {
        return queryNames;
    }
}
