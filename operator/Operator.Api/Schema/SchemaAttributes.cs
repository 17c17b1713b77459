namespace Operator.Api.Schema;

/// <summary>Names a custom resource: with it the class alone says where the API server serves it.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class ResourceAttribute(string group, string version, string kind, string plural) : Attribute
{
    public string Group { get; } = group;
    public string Version { get; } = version;
    public string Kind { get; } = kind;
    public string Plural { get; } = plural;
    public string[] ShortNames { get; init; } = [];
}

/// <summary>A column of <c>kubectl get</c>; priority 1 shows only with <c>-o wide</c>. They appear in the order
/// written.</summary>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
public sealed class PrinterColumnAttribute(string name, string type, string jsonPath) : Attribute
{
    public string Name { get; } = name;
    public string Type { get; } = type;
    public string JsonPath { get; } = jsonPath;
    public string? Description { get; init; }
    public int Priority { get; init; }
}

/// <summary>The three paths that <c>kubectl scale</c> and autoscalers use.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class ScaleAttribute(string specReplicasPath, string statusReplicasPath, string labelSelectorPath)
    : Attribute
{
    public string SpecReplicasPath { get; } = specReplicasPath;
    public string StatusReplicasPath { get; } = statusReplicasPath;
    public string LabelSelectorPath { get; } = labelSelectorPath;
}

/// <summary>An entry of x-kubernetes-validations.</summary>
/// <param name="Message">What is wrong and what to write instead.</param>
public sealed record CelRule(string Rule, string Message);

/// <summary>CEL rules in which <c>self</c> is the value of the attributed class or property. The API server enforces
/// them, and the operator does not check them again. They must compile on Kubernetes 1.29.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Property, AllowMultiple = true)]
public abstract class RulesAttribute : Attribute
{
    public abstract IEnumerable<CelRule> Rules { get; }

    /// <summary>Applies the rules to each item of a list, so that an error names the item.</summary>
    public bool EachItem { get; init; }
}

public sealed class CelAttribute(string rule, string message) : RulesAttribute
{
    public override IEnumerable<CelRule> Rules => [new(rule, message)];
}

/// <summary>The field's description in <c>kubectl explain</c>. Every field has one; the builder refuses a field
/// without.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Property)]
public sealed class DocAttribute(string text) : Attribute
{
    public string Text { get; } = text;
}

/// <summary>What the operator takes when the field is absent. The description says so.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class DefaultAttribute(object value) : Attribute
{
    /// <summary>An object is written as JSON.</summary>
    public object Value { get; } = value;

    /// <summary>The API server writes it into each object. Such a default can never be improved: what is stored
    /// stays.</summary>
    public bool Stored { get; init; }
}

[AttributeUsage(AttributeTargets.Property)]
public sealed class RangeAttribute(long minimum, long maximum) : Attribute
{
    public long Minimum { get; } = minimum;
    public long Maximum { get; } = maximum;
}

/// <summary>The format of a string, or of each string in a list.</summary>
/// <param name="regex">Without backslashes and quotes, because it is also embedded in a CEL rule.</param>
/// <param name="like">A valid value, shown in the error message.</param>
[AttributeUsage(AttributeTargets.Property)]
public sealed class PatternAttribute(string regex, string like) : Attribute
{
    public string Regex { get; } = regex;
    public string Like { get; } = like;
    public int MaxLength { get; init; }
}

[AttributeUsage(AttributeTargets.Property)]
public sealed class OneOfAttribute(params object[] values) : Attribute
{
    public object[] Values { get; } = values;
}

/// <summary>The schema lets in whatever is there and describes nothing of it.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class OpaqueAttribute : Attribute;

/// <summary>Server-side apply replaces the object as a whole. Required where an empty object differs from an absent
/// one, here or in a nested field: otherwise removing its last field removes the object too.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class AtomicAttribute : Attribute;

/// <summary>A list of different values without an order, so that two writers can own different ones.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class ListSetAttribute : Attribute;

/// <summary>A list whose items are told apart by these fields, so that two writers can own different items.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class ListMapAttribute(params string[] keys) : Attribute
{
    public string[] Keys { get; } = keys;
}
