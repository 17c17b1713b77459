using System.Globalization;
using Store.Protocol;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Store.Config;

/// <summary>
/// Reads <c>--config-file</c> in etcd's YAML format. Keys are flag names, except in a few nested sections. As in etcd,
/// all other flags and environment variables are ignored when a configuration file is used.
/// </summary>
static class ConfigFile
{
    /// <summary>Describes a nested section of the file.</summary>
    /// <param name="Name">The full path of the section, such as "discovery-config.client".</param>
    /// <param name="Prefix">The prefix that turns a key of this section into a flag name.</param>
    /// <param name="Aliases">
    /// The keys that map to differently named flags. An empty flag name marks a key that etcd also ignores.
    /// </param>
    sealed record Section(string Name, string Prefix, params (string Key, string Flag)[] Aliases);

    const string None = "";

    static readonly Section[] Sections =
    [
        new(
            "client-transport-security",
            "",
            ("allowed-cn", TlsFlags.ClientNames),
            ("allowed-hostname", "client-cert-allowed-hostname"),
            ("crl-file", "client-crl-file"),
            ("skip-client-san-verification", None)
        ),
        new(
            "peer-transport-security",
            "peer-",
            ("allowed-cn", "peer-cert-allowed-cn"),
            ("allowed-hostname", "peer-cert-allowed-hostname")
        ),
        new("socket-options", "socket-"),
        new("discovery-config", "discovery-"),
        new("discovery-config.client", "discovery-"),
        new("discovery-config.client.secure", "discovery-"),
        new("discovery-config.client.auth", "discovery-", ("username", "discovery-user")),
    ];

    /// <summary>
    /// The keywords that identify security settings. The name of every access control setting contains one of them.
    /// </summary>
    static readonly string[] SecurityKeywords =
    [
        "secur",
        "cert",
        "tls",
        "auth",
        "cipher",
        "trusted",
        "crl",
        "cors",
        "whitelist",
    ];

    /// <summary>Returns each setting in the file as a flag and a value in that flag's syntax.</summary>
    /// <param name="notices">
    /// Receives a warning for each ignored key. etcd accepts unknown keys, and sample files contain keys from obsolete
    /// versions.
    /// </param>
    /// <exception cref="ConfigurationException">
    /// The file is unreadable or malformed, or contains an unknown security setting. Ignoring such a setting could
    /// admit clients that it was meant to reject.
    /// </exception>
    public static IEnumerable<(Flag Flag, string Value)> Read(string path, ICollection<string> notices) =>
        Read(path, new(Name: "", Prefix: ""), Root(path), notices);

    static IEnumerable<(Flag Flag, string Value)> Read(
        string path,
        Section section,
        YamlMappingNode content,
        ICollection<string> notices
    )
    {
        foreach (var (key, node) in content.Children)
        {
            var plain = ((YamlScalarNode)key).Value ?? "";
            var name = section.Name.Length == 0 ? plain : $"{section.Name}.{plain}";
            if (
                Sections.FirstOrDefault(inner => inner.Name == name) is { } known
                && (node is YamlMappingNode || IsEmpty(node))
            )
            {
                if (node is YamlMappingNode inner)
                    foreach (var setting in Read(path, known, inner, notices))
                        yield return setting;
                continue;
            }
            var flagName = section.Aliases.FirstOrDefault(other => other.Key == plain).Flag
                ?? (plain.StartsWith(section.Prefix, StringComparison.Ordinal) ? plain : section.Prefix + plain);
            if (flagName == None)
                continue;
            if (
                !FlagTable.ByName.TryGetValue(flagName, out var flag)
                || flagName is "config-file" or "version" or "help"
            )
                HandleUnknownKey(
                    $"--config-file {path}: {name} at line {node.Start.Line}",
                    name,
                    flagName,
                    node,
                    notices
                );
            else if (Value(path, name, flag, node) is { Length: > 0 } value)
                yield return (flag, value);
        }
    }

    static void HandleUnknownKey(string where, string name, string flagName, YamlNode node, ICollection<string> notices)
    {
        var hint = FlagTable.Nearest(flagName) is { } nearest ? $"; did you mean {nearest}?" : "";
        if (!IsEmpty(node) && IsSecuritySetting(name))
            throw new ConfigurationException($"{where} is an unknown security setting; refusing to start{hint}");
        notices.Add($"{where} is unknown and was ignored{hint}");
    }

    /// <summary>Returns whether the name looks like a security setting, allowing for up to two typos.</summary>
    static bool IsSecuritySetting(string name)
    {
        var known = Sections.Select(section => section.Name).Concat(FlagTable.All.Select(flag => flag.Name));
        return SecurityKeywords.Any(word =>
            name.Contains(word, StringComparison.Ordinal)
            || Spelling.Nearest(name, known, maxEdits: 2)?.Contains(word, StringComparison.Ordinal) == true
        );
    }

    static YamlMappingNode Root(string path)
    {
        try
        {
            using var text = new StreamReader(path);
            var yaml = new YamlStream();
            yaml.Load(new DepthLimitedParser(new Parser(text)));
            return yaml.Documents is []
                ? []
                : yaml.Documents[0].RootNode as YamlMappingNode
                    ?? throw new ConfigurationException(
                        $"--config-file {path} must contain a YAML mapping, such as \"name: s1\""
                    );
        }
        catch (YamlException exception)
        {
            throw new ConfigurationException(
                $"--config-file {path} has invalid YAML at line {exception.Start.Line}: {exception.Message}"
            );
        }
        // YamlDotNet reports some syntax errors with these exception types, which carry no position.
        catch (Exception exception) when (exception is ArgumentException or InvalidOperationException)
        {
            throw new ConfigurationException(
                $"--config-file {path} is not valid YAML; check its brackets and indentation"
            );
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException($"--config-file {path} cannot be read: {exception.Message}");
        }
    }

    /// <summary>
    /// Converts a YAML node to a flag value. Returns an empty string for an empty node, which counts as unset, as in
    /// Go.
    /// </summary>
    static string Value(string path, string name, Flag flag, YamlNode node)
    {
        var text = node switch
        {
            _ when IsEmpty(node) => "",
            YamlScalarNode scalar => scalar.Value!,
            YamlSequenceNode list when list.Children.All(item => item is YamlScalarNode) => string.Join(
                ',',
                list.Children.Cast<YamlScalarNode>().Select(item => item.Value)
            ),
            _ => throw new ConfigurationException(
                $"--config-file {path}: {name} at line {node.Start.Line} must be a value, not a section"
            ),
        };
        // Helm charts render large numbers in scientific notation, such as 8.589934592e+09.
        if (
            flag.Kind is not (FlagKind.Text or FlagKind.Boolean)
            && decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            && decimal.IsInteger(number)
        )
            text = number.ToString("0", CultureInfo.InvariantCulture);
        return flag.Kind switch
        {
            // Go serializes a duration to YAML as a number of nanoseconds.
            FlagKind.Duration
                when long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _) => text
                + "ns",
            FlagKind.Boolean when node is YamlScalarNode { Style: ScalarStyle.Plain } => text.ToLowerInvariant() switch
            {
                "yes" or "on" or "y" => "true",
                "no" or "off" or "n" => "false",
                _ => text,
            },
            _ => text,
        };
    }

    static bool IsEmpty(YamlNode node) =>
        node
            is YamlScalarNode { Value: null or "" }
                or YamlScalarNode { Style: ScalarStyle.Plain, Value: "null" or "~" or "Null" or "NULL" };
}
