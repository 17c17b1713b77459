namespace Operator.Api.Schema;

/// <summary>Declares the group, version and names of a custom resource, from which its API path is derived.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class ResourceAttribute(string group, string version, string kind, string plural) : Attribute
{
    public string Group { get; } = group;
    public string Version { get; } = version;
    public string Kind { get; } = kind;
    public string Plural { get; } = plural;
    public string[] ShortNames { get; init; } = [];
}

/// <summary>
/// Declares a column of <c>kubectl get</c>. Columns appear in declaration order, and those with priority 1 appear only
/// with <c>-o wide</c>.
/// </summary>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
public sealed class PrinterColumnAttribute(string name, string type, string jsonPath) : Attribute
{
    public string Name { get; } = name;
    public string Type { get; } = type;
    public string JsonPath { get; } = jsonPath;
    public string? Description { get; init; }
    public int Priority { get; init; }
}

/// <summary>Declares the paths of the scale subresource, which <c>kubectl scale</c> and autoscalers use.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class ScaleAttribute(string specReplicasPath, string statusReplicasPath, string labelSelectorPath)
    : Attribute
{
    public string SpecReplicasPath { get; } = specReplicasPath;
    public string StatusReplicasPath { get; } = statusReplicasPath;
    public string LabelSelectorPath { get; } = labelSelectorPath;
}

/// <summary>An entry of x-kubernetes-validations.</summary>
/// <param name="Message">Describes the error and how to fix it.</param>
public sealed record CelRule(string Rule, string Message);

/// <summary>
/// Declares CEL rules in which <c>self</c> is the value of the annotated class or property. The API server enforces the
/// rules, and the operator does not check them again. Every rule must compile on Kubernetes 1.29.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Property, AllowMultiple = true)]
public abstract class RulesAttribute : Attribute
{
    public abstract IEnumerable<CelRule> Rules { get; }

    /// <summary>
    /// Whether the rules apply to each item of a list, so that a validation error identifies the item.
    /// </summary>
    public bool EachItem { get; init; }
}

public sealed class CelAttribute(string rule, string message) : RulesAttribute
{
    public override IEnumerable<CelRule> Rules => [new(rule, message)];
}

/// <summary>
/// Sets the field's description in <c>kubectl explain</c>. The schema builder rejects any field that has no
/// description.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Property)]
public sealed class DocAttribute(string text) : Attribute
{
    public string Text { get; } = text;
}

/// <summary>Declares the value that the operator uses if the field is absent, and adds it to the description.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class DefaultAttribute(object value) : Attribute
{
    /// <summary>The default value. Objects are given as JSON text.</summary>
    public object Value { get; } = value;

    /// <summary>
    /// Whether the API server persists the default in each object. Changing such a default later does not affect
    /// existing objects.
    /// </summary>
    public bool Stored { get; init; }
}

[AttributeUsage(AttributeTargets.Property)]
public sealed class RangeAttribute(long minimum, long maximum) : Attribute
{
    public long Minimum { get; } = minimum;
    public long Maximum { get; } = maximum;
}

/// <summary>Declares the format of a string, or of each string in a list.</summary>
/// <param name="regex">
/// The pattern. It must not contain backslashes or quotes, because it is also embedded in a CEL rule.
/// </param>
/// <param name="example">A valid value to show in the error message.</param>
[AttributeUsage(AttributeTargets.Property)]
public sealed class PatternAttribute(string regex, string example) : Attribute
{
    public string Regex { get; } = regex;
    public string Example { get; } = example;
    public int MaxLength { get; init; }
}

[AttributeUsage(AttributeTargets.Property)]
public sealed class OneOfAttribute(params object[] values) : Attribute
{
    public object[] Values { get; } = values;
}

/// <summary>Makes the schema preserve the field's contents without validating or describing them.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class OpaqueAttribute : Attribute;

/// <summary>
/// Makes server-side apply replace the object as a whole. This attribute is required if an empty object has a different
/// meaning from an absent object, either at this level or in a nested field. Without the attribute, removing the
/// object's last field would also remove the object.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class AtomicAttribute : Attribute;

/// <summary>Declares a list as an unordered set, so that different field managers can own different values.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class ListSetAttribute : Attribute;

/// <summary>
/// Declares a list as a map with the given key fields, so that different field managers can own different items.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class ListMapAttribute(params string[] keys) : Attribute
{
    public string[] Keys { get; } = keys;

    /// <summary>A lower limit than the default, which keeps the cost of nested rules within the budget.</summary>
    public int MaxItems { get; set; }
}
