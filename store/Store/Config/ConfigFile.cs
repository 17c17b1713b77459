using System.Globalization;
using Store.Protocol;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Store.Config;

/// <summary>
/// `--config-file`: etcd's YAML, whose keys are the names of the flags but for a few sections.
/// Once there is one, other flags and variables do not count, as in etcd.
/// </summary>
static class ConfigFile
{
    /// <param name="Name">With those that it stands in: "discovery-config.client".</param>
    /// <param name="Prefix">Of its keys' flags.</param>
    /// <param name="Others">Keys whose flags have other names; none for what has no effect in etcd either.</param>
    sealed record Section(string Name, string Prefix, params (string Key, string Flag)[] Others);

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

    /// <summary>One of them is in the name of everything that says who is let in.</summary>
    static readonly string[] WordsOfSecurity =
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

    /// <summary>Each value under the name of its flag, in the form that the flag takes.</summary>
    /// <param name="notices">What is passed over: etcd takes what it does not know, and sample files hold keys of
    /// versions long gone.</param>
    /// <exception cref="ConfigurationException">The file is unreadable or malformed, or has an unknown security
    /// setting. Ignoring that could admit clients that it was meant to reject.</exception>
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
            var flagName = section.Others.FirstOrDefault(other => other.Key == plain).Flag
                ?? (plain.StartsWith(section.Prefix, StringComparison.Ordinal) ? plain : section.Prefix + plain);
            if (flagName == None)
                continue;
            if (
                !FlagTable.ByName.TryGetValue(flagName, out var flag)
                || flagName is "config-file" or "version" or "help"
            )
                PassOver($"--config-file {path}: {name} at line {node.Start.Line}", name, flagName, node, notices);
            else if (Value(path, name, flag, node) is { Length: > 0 } value)
                yield return (flag, value);
        }
    }

    static void PassOver(string where, string name, string flagName, YamlNode node, ICollection<string> notices)
    {
        var hint = FlagTable.Nearest(flagName) is { } nearest ? $"; did you mean {nearest}?" : "";
        if (!IsEmpty(node) && IsOfSecurity(name))
            throw new ConfigurationException($"{where} is not known, and may be there to keep somebody out{hint}");
        notices.Add($"{where} is not known and has no effect{hint}");
    }

    /// <summary>Also where only a letter or two are wrong.</summary>
    static bool IsOfSecurity(string name)
    {
        var known = Sections.Select(section => section.Name).Concat(FlagTable.All.Select(flag => flag.Name));
        return WordsOfSecurity.Any(word =>
            name.Contains(word, StringComparison.Ordinal)
            || Spelling.Nearest(name, known, editsMax: 2)?.Contains(word, StringComparison.Ordinal) == true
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
                        $"--config-file {path} must hold keys and values, such as \"name: s1\""
                    );
        }
        catch (YamlException exception)
        {
            throw new ConfigurationException(
                $"--config-file {path} is not YAML at line {exception.Start.Line}: {exception.Message}"
            );
        }
        // YamlDotNet reports some syntax errors with these, and without a position.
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

    /// <summary>Empty for what says nothing: an empty value is no value, as Go has it.</summary>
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
        // Charts of Helm print large numbers so: 8.589934592e+09.
        if (
            flag.Kind is not (FlagKind.Text or FlagKind.Boolean)
            && decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            && decimal.IsInteger(number)
        )
            text = number.ToString("0", CultureInfo.InvariantCulture);
        return flag.Kind switch
        {
            // Go's durations are numbers of nanoseconds in YAML.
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
