using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;

namespace Store.Config;

/// <summary>A value in a configuration file, after aliases and merge keys have been resolved.</summary>
abstract class ConfigNode(long line)
{
    public long Line => line;

    /// <summary>Whether an alias refers to this node.</summary>
    public bool IsAliased { get; set; }

    /// <summary>Whether the value is null or an empty string. Such a setting counts as unset.</summary>
    public virtual bool IsEmpty => false;
}

sealed class ConfigList(long line, IReadOnlyList<ConfigNode> items) : ConfigNode(line)
{
    public IReadOnlyList<ConfigNode> Items => items;
}

sealed class ConfigMapping(long line, IReadOnlyDictionary<string, ConfigNode> entries) : ConfigNode(line)
{
    public IReadOnlyDictionary<string, ConfigNode> Entries => entries;
}

/// <summary>A scalar, which has the meanings of YAML 1.1 that etcd's parser gives it.</summary>
/// <param name="isString">Whether quotes or a tag make the text a string.</param>
sealed partial class ConfigScalar(long line, string text, bool isString) : ConfigNode(line)
{
    const string Digits = "0123456789abcdef";

    public string Text => text;

    public override bool IsEmpty => text.Length == 0 || (!isString && text is "null" or "Null" or "NULL" or "~");

    /// <summary>Returns "true" or "false" for words such as "yes", and otherwise the text.</summary>
    public string AsBoolean() =>
        text.ToLowerInvariant() switch
        {
            "yes" or "on" or "y" when !isString => "true",
            "no" or "off" or "n" when !isString => "false",
            _ => text,
        };

    /// <summary>
    /// Returns the decimal digits of an integer such as 1_000, 0x10, 010 (octal) or 8.589934592e+09, which is how Helm
    /// renders large numbers. Returns <c>null</c> for other text.
    /// </summary>
    public string? AsInteger()
    {
        var number = isString ? text : text.Replace("_", "", StringComparison.Ordinal).ToLowerInvariant();
        if (!isString && PrefixedInteger.Match(number) is { Success: true } match)
        {
            var radix = match.Groups["prefix"].Value switch
            {
                "0x" => 16,
                "0b" => 2,
                _ => 8,
            };
            var digits = match.Groups["digits"].Value.Select(digit => Digits.IndexOf(digit, StringComparison.Ordinal));
            if (digits.All(digit => digit < radix))
            {
                var magnitude = digits.Aggregate(BigInteger.Zero, (sum, digit) => sum * radix + digit);
                return (number[0] == '-' ? -magnitude : magnitude).ToString(CultureInfo.InvariantCulture);
            }
        }

        return
            decimal.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out var value)
            && decimal.IsInteger(value)
            ? value.ToString("0", CultureInfo.InvariantCulture)
            : null;
    }

    [GeneratedRegex(
        "^[-+]?(?<prefix>0[xo]|0b|0)(?<digits>[0-9a-f]{1,64})$",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000
    )]
    static partial Regex PrefixedInteger { get; }
}
