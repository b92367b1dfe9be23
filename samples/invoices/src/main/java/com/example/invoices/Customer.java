package com.example.invoices;

import dev.muster.sharding.WireBean;

/** A bean that the application had before it used Muster. */
@WireBean
public class Customer {
    private String name;
    private String email;

    public String getName() {
        return name;
    }

    public void setName(String name) {
        this.name = name;
    }

    public String getEmail() {
        return email;
    }

    public void setEmail(String email) {
        this.email = email;
    }
}
