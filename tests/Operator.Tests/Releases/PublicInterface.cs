using System.Reflection;
using System.Text.RegularExpressions;
using Google.Protobuf.Reflection;
using Store.Protocol;
using YamlDotNet.RepresentationModel;

namespace Operator.Tests;

/// <summary>
/// Lists the facts on which users and other versions rely, one per line. A compatible change only adds lines.
/// </summary>
static partial class PublicInterface
{
    public static SortedSet<string> Current =>
        new(
            [
                .. Protocols.GetTypes().Select(FileOf).OfType<FileDescriptor>().SelectMany(Protocol),
                .. ExitCodes.Select(code => $"exit code {code:d} {code}"),
                .. Enum.GetNames<Store.State.StoreError>().Select(name => $"peer error {name}"),
                .. Reference("store", "store/docs/reference.md"),
                .. Reference("store-operator", "operator/docs/reference.md"),
                .. Directory.GetFiles(Repository.At("crds"), "*.yaml").SelectMany(Crd),
            ],
            StringComparer.Ordinal
        );

    const string Requires = " requires [";

    /// <summary>Returns whether a list of required fields has only become shorter, which is compatible.</summary>
    public static bool IsRelaxed(string released, IEnumerable<string> current)
    {
        static string[] Fields(string fact) =>
            fact.Split(Requires)[1].TrimEnd(']').Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return released.Split(Requires) is [var path, _]
            && current.FirstOrDefault(fact => fact.StartsWith(path + Requires, StringComparison.Ordinal)) is { } now
            && !Fields(now).Except(Fields(released), StringComparer.Ordinal).Any();
    }

    static Assembly Protocols => typeof(FeatureLevels).Assembly;

    /// <summary>The operator compiles its own copy of the type, so its name is ambiguous here.</summary>
    static IEnumerable<Enum> ExitCodes => Enum.GetValues(Protocols.GetType("Store.Protocol.ExitCode")!).Cast<Enum>();

    static FileDescriptor? FileOf(Type type) => type.GetProperty("Descriptor")?.GetValue(null) as FileDescriptor;

    static IEnumerable<string> Protocol(FileDescriptor file) =>
        [
            .. file.MessageTypes.SelectMany(Fields),
            .. file.EnumTypes.SelectMany(Values),
            .. file
                .Services.SelectMany(service => service.Methods)
                .Select(method =>
                    $"rpc {method.FullName} {Stream(method.IsClientStreaming)}{method.InputType.FullName} returns"
                    + $" {Stream(method.IsServerStreaming)}{method.OutputType.FullName}"
                ),
        ];

    static string Stream(bool isStream) => isStream ? "stream " : "";

    static IEnumerable<string> Fields(MessageDescriptor message) =>
        [
            .. message
                .Fields.InDeclarationOrder()
                .Select(field => $"field {field.FullName} {field.FieldNumber} {TypeOf(field)}"),
            .. message.NestedTypes.SelectMany(Fields),
            .. message.EnumTypes.SelectMany(Values),
        ];

    static string TypeOf(FieldDescriptor field) =>
        (field.IsRepeated ? "repeated " : "")
        + field.FieldType switch
        {
            FieldType.Message => field.MessageType.FullName,
            FieldType.Enum => field.EnumType.FullName,
            var scalar => $"{scalar}",
        }
        + (field.ContainingOneof is { } oneof ? $" in {oneof.Name}" : "");

    static IEnumerable<string> Values(EnumDescriptor type) =>
        type.Values.Select(value => $"enum {type.FullName} {value.Name} {value.Number}");

    /// <summary>
    /// Reads the flags and metrics from a reference page, which other tests keep up to date. A command has the flags
    /// under its heading, and those of the shared groups to which it links.
    /// </summary>
    static IEnumerable<string> Reference(string program, string page)
    {
        var (command, isMetrics) = (program, false);
        var groups = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        List<string>? group = null;
        foreach (var line in File.ReadLines(Repository.At(page)))
        {
            isMetrics |= line == "## Metrics";
            if (line.StartsWith('#'))
                group = null;
            foreach (var link in GroupLink().Matches(line).Cast<Match>())
            foreach (var name in groups[link.Groups[1].Value])
                yield return $"flag {command} {name}";
            if (CommandHeading().Match(line) is { Success: true } heading)
                yield return $"command {command = heading.Groups[1].Value}";
            else if (GroupHeading().Match(line) is { Success: true } title)
                groups[title.Groups[1].Value.ToLowerInvariant().Replace(' ', '-')] = group = [];
            else if (group is not null && Flag().Match(line) is { Success: true } shared)
                group.Add(shared.Groups[1].Value);
            else if (Flag().Match(line) is { Success: true } flag)
                yield return $"flag {command} {flag.Groups[1].Value}";
            else if (isMetrics && Metric().Match(line) is { Success: true } metric)
                yield return $"metric {program} {metric.Groups[1].Value}{metric.Groups[2].Value}";
        }
    }

    static IEnumerable<string> Crd(string file)
    {
        var yaml = new YamlStream();
        yaml.Load(new StringReader(File.ReadAllText(file)));
        var spec = yaml.Documents[0].RootNode["spec"];
        return ((YamlSequenceNode)spec["versions"]).SelectMany(version =>
            Schema($"crd {spec["names"]["kind"]}/{version["name"]} ", version["schema"]["openAPIV3Schema"])
        );
    }

    /// <summary>A default is a fact too, because changing it would change existing clusters.</summary>
    static IEnumerable<string> Schema(string path, YamlNode schema)
    {
        yield return $"{path} {Child(schema, "type") ?? "any"}";
        if (Child(schema, "default") is YamlScalarNode value)
            yield return $"{path} default {value}";
        foreach (var allowed in Child(schema, "enum") as YamlSequenceNode ?? [])
            yield return $"{path} allows {allowed}";
        var required = (Child(schema, "required") as YamlSequenceNode ?? []).ToList();
        if (Child(schema, "properties") is not null)
            yield return $"{path}{Requires}{string.Join(' ', required)}]";
        foreach (var (name, property) in Child(schema, "properties") as YamlMappingNode ?? [])
        foreach (var line in Schema($"{path}.{name}", property))
            yield return line;
        if ((Child(schema, "items") ?? Child(schema, "additionalProperties")) is YamlMappingNode item)
            foreach (var line in Schema($"{path}[]", item))
                yield return line;
    }

    static YamlNode? Child(YamlNode node, string name) =>
        ((YamlMappingNode)node).Children.TryGetValue(name, out var child) ? child : null;

    [GeneratedRegex("^#{3,4} (store .*)")]
    private static partial Regex CommandHeading();

    [GeneratedRegex("^### (.* flags?)$")]
    private static partial Regex GroupHeading();

    [GeneratedRegex(@"\]\(#([a-z-]+-flags?)\)")]
    private static partial Regex GroupLink();

    [GeneratedRegex("^- `(?:-[a-z], )?(--[a-z0-9-]+)")]
    private static partial Regex Flag();

    [GeneratedRegex(@"^- `([a-z_][a-zA-Z0-9_]*)`( \(\w+\))?")]
    private static partial Regex Metric();
}
