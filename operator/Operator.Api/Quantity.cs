using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using k8s.Models;

namespace Operator.Core;

/// <summary>A Kubernetes quantity as its author wrote it: <c>500m</c>, <c>1Gi</c>, or the plain number
/// <c>2</c>.</summary>
/// <remarks>KubernetesClient's ResourceQuantity refuses JSON numbers and rewrites the text ("1024Mi" becomes "1Gi"),
/// either of which would make the operator read a spec other than the one that the user wrote.</remarks>
[JsonConverter(typeof(QuantityConverter))]
public readonly record struct Quantity(string Text)
{
    /// <summary>What the API server accepts for a quantity that cannot be negative.</summary>
    public const string Pattern = @"^\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|([eE][-+]?[0-9]{1,2}))?$";

    /// <summary>Longer ones say nothing more, and cost time to compute.</summary>
    public const int LengthMost = 32;

    /// <summary>Whether Kubernetes reads it as a quantity, and as one that it does not cut off.</summary>
    public bool IsValid => QuantityText.IsQuantity(this);

    public ResourceQuantity ToResourceQuantity() => new(Text);

    public override string ToString() => Text;
}

sealed class QuantityConverter : JsonConverter<Quantity>
{
    /// <summary>Rejects what would overflow or take seconds to compute, such as 1e4000000.</summary>
    public override Quantity Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var value = JsonElement.ParseValue(ref reader);
        var quantity = new Quantity(value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText());
        return quantity.IsValid ? quantity : throw new JsonException("not a quantity");
    }

    public override void Write(Utf8JsonWriter writer, Quantity value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.Text);
}

/// <summary>What Kubernetes reads as a quantity.</summary>
static class QuantityText
{
    /// <summary>What Kubernetes cuts larger ones off to, 2^63-1, is not exceeded: "1e4000000" takes seconds to compute,
    /// and "99E" is more than a number holds.</summary>
    const double Most = 9.3e18;

    /// <summary>By hand and not by <see cref="Quantity.Pattern"/>: number, then a suffix that Kubernetes
    /// knows.</summary>
    public static bool IsQuantity(Quantity quantity)
    {
        if (quantity.Text.Length > Quantity.LengthMost)
            return false;
        var text = quantity.Text.AsSpan().TrimStart('+');
        var digits = 0;
        var dots = 0;
        var position = 0;
        while (position < text.Length && (char.IsAsciiDigit(text[position]) || text[position] == '.'))
        {
            if (text[position] == '.')
                dots++;
            else
                digits++;
            position++;
        }

        return digits > 0
            && dots <= 1
            && FactorOf(text[position..].ToString()) is { } factor
            && double.Parse(text[..position], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture) * factor
                <= Most;
    }

    /// <summary>Null for a suffix that Kubernetes does not know.</summary>
    static double? FactorOf(string suffix) =>
        suffix switch
        {
            "" => 1,
            "n" => 1e-9,
            "u" => 1e-6,
            "m" => 1e-3,
            "k" => 1e3,
            "M" => 1e6,
            "G" => 1e9,
            "T" => 1e12,
            "P" => 1e15,
            "E" => 1e18,
            ['K' or 'M' or 'G' or 'T' or 'P' or 'E', 'i'] => Math.Pow(1024, "KMGTPE".IndexOf(suffix[0]) + 1),
            ['e' or 'E', ..]
                when int.TryParse(
                    suffix[1..],
                    NumberStyles.AllowLeadingSign,
                    CultureInfo.InvariantCulture,
                    out var exponent
                ) && exponent is >= -99 and <= 99 => Math.Pow(10, exponent),
            _ => null,
        };
}
