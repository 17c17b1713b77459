using System.Globalization;
using System.Text;

namespace Store.Server.Tests;

/// <summary>Writes random configuration files in the many forms of YAML that etcd reads.</summary>
sealed class GeneratedConfigFile(Random random)
{
    /// <summary>The definitions of anchors, which precede all other entries.</summary>
    readonly List<string> templates = [];

    /// <summary>The block style's indentation, or <c>null</c> for the flow style.</summary>
    readonly string? indent = random.GetItems(["  ", "    ", " ", null], 1)[0];

    /// <param name="fixedSettings">The settings that keep a member on its own ports and directory.</param>
    /// <param name="certificates">The names of the pairs NAME.crt and NAME.key to choose from.</param>
    public byte[] Generate(IEnumerable<string> fixedSettings, string[] certificates)
    {
        var settings = Mapping(
            [
                new("name", () => Text(Pick("a", "s-1", "no1", "1a"))),
                new("initial-cluster-token", () => Text(Pick("t", "a b", "a#b", "a:b", "grün"))),
                new("heartbeat-interval", () => Integer(Pick(10, 20, 25, 50))),
                // etcd logs this timeout as a whole number of heartbeats.
                new("election-timeout", () => Integer(random.Next(10, 50) * 100)),
                new("quota-backend-bytes", () => Integer(random.NextInt64(1, 8000) * 1_000_000)),
                new("max-request-bytes", () => Integer(random.Next(1, 3000) * 1024)),
                new("force-new-cluster", Boolean),
                new("client-transport-security", () => Section(certificates)),
                new("peer-transport-security", () => Section(certificates)),
                new("a-setting-of-a-later-version", () => Pick("1", "[a, {b: c}]", "!!str 1")),
            ],
            allowsNull: true
        );
        string[] entries = [.. fixedSettings, .. templates, .. settings];
        var text = indent is null
            ? $"{{\n{string.Join(",\n", entries.Select(entry => Pick(" ", "\t") + entry))}\n}}"
            : string.Join('\n', entries.Select(entry => entry + Pick("", "", "  ", " # a comment", "\n")));
        text =
            Pick("", "---\n", "%YAML 1.1\n---\n", "# a comment\n\n")
            + text
            + Pick("", "\n", "\n...\n", "\n---\nname: z");
        var encoding = Pick(new UTF8Encoding(false), new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode);
        return [.. encoding.Preamble, .. encoding.GetBytes(text.ReplaceLineEndings(Pick("\n", "\r\n")))];
    }

    /// <summary>Returns entries in which each setting is absent, present or repeated.</summary>
    List<string> Mapping(Setting[] settings, bool allowsNull)
    {
        var entries = new List<string>();
        foreach (var setting in settings)
            for (var count = Pick(0, 1, 1, 1, 2, 3); count > 0; count--)
            {
                var entry = random.Next(8) switch
                {
                    0 => $"<<: {Alias($"{{{Entry(setting)}}}")}",
                    1 => $"<<: [{Alias($"{{{Entry(setting)}}}")}, {{{Entry(setting)}}}]",
                    2 => $"{Key(setting.Name)}: {Alias(setting.Value())}",
                    3 when allowsNull => $"{Key(setting.Name)}: {Pick("", "~", "null", "NULL")}",
                    _ => $"{Key(setting.Name)}:{InBlockStyle(setting.Value())}",
                };
                entries.Insert(random.Next(entries.Count + 1), entry);
            }
        return entries;
    }

    string Section(string[] certificates)
    {
        var pair = Pick(certificates);
        string[] required = [$"{Key("cert-file")}: {Text(pair + ".crt")}", $"{Key("key-file")}: {Text(pair + ".key")}"];
        var entries = Mapping(
            [new("client-cert-auth", Boolean), new("ca-file", () => Text(Pick(certificates) + ".crt"))],
            allowsNull: false
        );
        entries.AddRange(Pick(true, false) ? required : [$"<<: {Alias($"{{{string.Join(", ", required)}}}")}"]);
        entries.Add($"{Key("trusted-ca-file")}: {Text(Pick(certificates) + ".crt")}");
        return $"{{{string.Join(",\n  ", entries)}}}";
    }

    /// <summary>Rewrites a section, which has one entry in each line, if the file uses the block style.</summary>
    string InBlockStyle(string value) =>
        indent is not null && value.StartsWith('{')
            ? string.Concat(value[1..^1].Split(",\n  ").Select(entry => $"\n{indent}{entry}"))
            : " " + value;

    string Entry(Setting setting) => $"{Key(setting.Name)}: {setting.Value()}";

    string Alias(string value)
    {
        // YamlDotNet rejects a scalar with an anchor at the end of a line in a flow mapping.
        if (indent is null && !value.StartsWith('{'))
            return value;
        var name = $"a{templates.Count}";
        templates.Add($"{Pick("x-", "x-tls-", ".")}{name}: &{name} {value}");
        return "*" + name;
    }

    string Key(string name) =>
        Pick(
            name,
            name,
            name,
            $"\"{name}\"",
            name.ToUpperInvariant(),
            CultureInfo.InvariantCulture.TextInfo.ToTitleCase(name)
        );

    string Text(string text) => Pick(text, $"'{text}'", $"\"{text}\"", $"!!str {text}");

    string Boolean() => Pick("true", "True", "TRUE", "yes", "On", "y", "false", "False", "NO", "off", "N");

    string Integer(long value) =>
        Pick(
            $"{value}",
            $"+{value}",
            $"{value}.0",
            $"{value:#,0}".Replace(',', '_'),
            $"0x{value:X}",
            $"0{Convert.ToString(value, 8)}",
            $"0o{Convert.ToString(value, 8)}",
            $"0b{value:B}",
            $"{value:0.0#########e+00}",
            $"!!int \"{value}\""
        );

    T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    sealed record Setting(string Name, Func<string> Value);
}
