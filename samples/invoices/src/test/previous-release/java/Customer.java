package com.example.invoices;

import dev.muster.sharding.WireBean;

/** A bean that the application had before it used Muster. */
@WireBean
public class Customer {
    private String name;

    public String getName() {
        return name;
    }

    public void setName(String name) {
        this.name = name;
    }
}
