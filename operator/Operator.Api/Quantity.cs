using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using k8s.Models;

namespace Operator.Api;

/// <summary>
/// A Kubernetes quantity that preserves its original text, such as <c>500m</c>, <c>1Gi</c> or the plain number
/// <c>2</c>.
/// </summary>
/// <remarks>
/// KubernetesClient's ResourceQuantity rejects JSON numbers and normalizes the text ("1024Mi" becomes "1Gi"). Both
/// behaviors would make the operator's view of the spec differ from what the user wrote.
/// </remarks>
[JsonConverter(typeof(QuantityConverter))]
public readonly partial record struct Quantity(string Text)
{
    /// <summary>The syntax that the API server accepts for a non-negative quantity.</summary>
    public const string Pattern = @"^\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$";

    /// <summary>The maximum length of the text. Longer values add no precision and are expensive to parse.</summary>
    public const int MaxLength = 32;

    /// <summary>The upper bound for a quantity. Kubernetes caps quantities at 2^63-1.</summary>
    const double MaxValue = 9.3e18;

    /// <summary>Whether the text is a valid Kubernetes quantity that does not exceed the maximum value.</summary>
    public bool IsValid =>
        Text.Length <= MaxLength
        && Syntax().Match(Text) is { Success: true, Groups: [var all, var number, _, var suffix, ..] }
        && all.Length == Text.Length
        && double.Parse(number.ValueSpan, CultureInfo.InvariantCulture) * Factor(suffix.Value) <= MaxValue;

    public ResourceQuantity ToResourceQuantity() => new(Text);

    /// <summary>Returns an entry of a Kubernetes resource list, or <c>null</c> if the entry is absent.</summary>
    public static decimal? Amount(IDictionary<string, ResourceQuantity>? list, string name) =>
        list?.TryGetValue(name, out var amount) == true ? amount.ToDecimal() : null;

    public override string ToString() => Text;

    static double Factor(string suffix) =>
        suffix switch
        {
            "" => 1,
            [var prefix, 'i'] => Math.Pow(1024, "KMGTPE".IndexOf(prefix) + 1),
            [var prefix] => Math.Pow(1000, "num kMGTPE".IndexOf(prefix) - 3),
            _ => Math.Pow(10, int.Parse(suffix[1..], CultureInfo.InvariantCulture)),
        };

    [SuppressMessage("Design", "MA0023", Justification = "The CRD shares the pattern, and its groups are used.")]
    [GeneratedRegex(Pattern, RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Syntax();
}

sealed class QuantityConverter : JsonConverter<Quantity>
{
    /// <summary>
    /// Reads a quantity, and rejects values that would overflow or take seconds to parse, such as 1e4000000.
    /// </summary>
    public override Quantity Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var value = JsonElement.ParseValue(ref reader);
        var quantity = new Quantity(value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText());
        return quantity.IsValid ? quantity : throw new JsonException("invalid quantity");
    }

    public override void Write(Utf8JsonWriter writer, Quantity value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.Text);
}
