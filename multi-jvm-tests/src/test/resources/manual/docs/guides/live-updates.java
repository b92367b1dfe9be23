class Context {
    Node node;
    Routes routes;
    CourierMap map;
}

interface CourierMap {
    void move(Record position);

    void reload();
}
