/**
 * Keys and values in the format of Confluent's serializers: conversion to and from JSON, and
 * validation against a schema. Both records and schemas are untrusted, so time and memory are
 * bounded regardless of the sizes that they declare.
 */
@NullMarked
package io.milena.schema.payload;

import org.jspecify.annotations.NullMarked;
