using System.Diagnostics;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Api.Schema;
using Operator.Cli.Platform;
using Store.Client;

namespace Operator.Cli.Kubernetes;

sealed record KubectlResult(bool Succeeded, string Output, string Error);

/// <summary>
/// Accesses the Kubernetes API by running kubectl. A client library would interpret kubeconfig files, credential
/// plugins, proxies, and impersonation differently, and could connect to a different cluster than kubectl does.
/// </summary>
sealed record Kubectl(IReadOnlyList<string> Flags, CancellationToken Cancellation)
{
    /// <summary>Whether to suppress kubectl's error output, for requests that are allowed to fail.</summary>
    public bool Quiet { get; init; }

    /// <summary>
    /// Returns a client for another namespace. The namespace flag is appended, because kubectl uses the last value of a
    /// repeated flag.
    /// </summary>
    public Kubectl InNamespace(string @namespace) => this with { Flags = [.. Flags, $"--namespace={@namespace}"] };

    /// <summary>
    /// Builds a command of the plugin for the same Kubernetes cluster, namespace and user, without the user's secrets.
    /// Print it at the end of a line, without quotes.
    /// </summary>
    public string Suggest(string verb, string cluster) =>
        ShellWords.Join([
            $"kubectl storecluster {verb}",
            .. Flags
                .Where(flag => flag.Split('=')[0] is not ("--token" or "--password"))
                .Prepend(cluster)
                .Select(ShellWords.Quote),
        ]);

    public async Task<T> GetAsync<T>(string name, string hint = "") =>
        Parse<T>(await RunAsync(["get", Reference<T>(name), "--output=json"], hint: hint));

    public async Task<List<T>> ListAsync<T>() => [.. (await ListJsonAsync(Resource<T>())).Select(Read<T>)];

    public async Task<List<JsonNode>> ListJsonAsync(string resources, string selector = "") =>
        Items(await RunAsync(["get", resources, $"--selector={selector}", "--output=json"]));

    /// <summary>Gets an object by name without printing errors.</summary>
    /// <returns>The object or the error. Both are <c>null</c> if the object does not exist.</returns>
    public async Task<(T? Found, string? Error)> FindAsync<T>(string name)
    {
        string[] get = ["get", Reference<T>(name), "--ignore-not-found", "--output=json"];
        var result = await (this with { Quiet = true }).TryAsync(get);
        return (Items(result.Output).Select(Read<T>).FirstOrDefault(), result.Succeeded ? null : result.Error.Trim());
    }

    public async Task<T> CreateAsync<T>(T item) =>
        Parse<T>(await RunAsync(["create", "--filename=-", "--output=json"], KubernetesJson.Serialize(item)));

    /// <summary>
    /// Sets a field of the spec. The patch includes the object's UID, so the patch fails if the object was recreated
    /// after the user confirmed the operation.
    /// </summary>
    /// <param name="value">The new value, or <c>null</c> to remove the field.</param>
    public Task SetSpecAsync<T>(T item, string field, JsonNode? value)
        where T : IMetadata<V1ObjectMeta> =>
        PatchAsync(item, new { metadata = new { uid = item.Uid() }, spec = new JsonObject { [field] = value } });

    public Task AnnotateAsync(StoreCluster cluster, string key, string? value) =>
        PatchAsync(
            cluster,
            new { metadata = new { uid = cluster.Uid(), annotations = new JsonObject { [key] = value } } }
        );

    Task<string> PatchAsync<T>(T item, object patch)
        where T : IMetadata<V1ObjectMeta> =>
        RunAsync(["patch", Reference<T>(item.Name()), "--type=merge", $"--patch={JsonSerializer.Serialize(patch)}"]);

    /// <summary>Runs kubectl and returns its standard output.</summary>
    /// <param name="hint">A message to print after kubectl's own error if the command fails.</param>
    public async Task<string> RunAsync(string[] arguments, string? input = null, string hint = "") =>
        await TryAsync(arguments, input) is { Succeeded: true } result
            ? result.Output
            : throw new PluginException(hint);

    public async Task<KubectlResult> TryAsync(string[] arguments, string? input = null)
    {
        using var child = Start(arguments, redirectInput: input is not null);
        var output = child.Process.StandardOutput.ReadToEndAsync(Cancellation);
        var error = ReadErrorsAsync(child.Process);
        if (input is not null)
        {
            await using var writer = child.Process.StandardInput;
            await writer.WriteAsync(input);
        }

        await child.Process.WaitForExitAsync(Cancellation);
        return new(child.Process.ExitCode == 0, await output, await error);
    }

    /// <summary>
    /// Starts kubectl. By default it inherits standard input, which an interactive credential plugin needs.
    /// </summary>
    public ChildProcess Start(string[] arguments, bool redirectInput = false) =>
        new(
            new ProcessStartInfo("kubectl", [.. Flags, .. arguments])
            {
                RedirectStandardInput = redirectInput,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            },
            "see https://kubernetes.io/docs/tasks/tools/"
        );

    /// <summary>
    /// Reads kubectl's standard error and relays it immediately, because it may contain a prompt from a credential
    /// plugin.
    /// </summary>
    public async Task<string> ReadErrorsAsync(Process process)
    {
        var all = new StringBuilder();
        var buffer = new char[4096];
        while (await process.StandardError.ReadAsync(buffer, Cancellation) is var count and > 0)
        {
            all.Append(buffer, 0, count);
            if (!Quiet)
                await Console.Error.WriteAsync(Terminal.Escape(new string(buffer, 0, count)));
        }

        return all.ToString();
    }

    public static T Read<T>(JsonNode json) => Parse<T>(json.ToJsonString());

    static T Parse<T>(string json) => JsonSerializer.Deserialize<T>(json, GuardedJson.Options)!;

    /// <summary>Parses kubectl's JSON output, which is empty, a single object, or a List.</summary>
    public static List<JsonNode> Items(string output) =>
        (output.Length == 0 ? null : JsonNode.Parse(output)) switch
        {
            null => [],
            var list when list["items"] is JsonArray items => [.. items.OfType<JsonNode>()],
            var single => [single],
        };

    /// <summary>
    /// Returns whether a name is valid. Names are used as kubectl arguments and file names, so they must not look like
    /// flags or paths.
    /// </summary>
    public static bool IsValidName(string name) =>
        name is [not ('-' or '.'), ..]
        && name.All(letter => letter is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-' or '.');

    public static string Reference<T>(string name) =>
        IsValidName(name) ? $"{Resource<T>()}/{name}" : throw new PluginException($"\"{name}\" is not a valid name");

    /// <summary>
    /// Returns the resource name qualified with its API group, so that kubectl cannot select a resource of the same
    /// name from another group.
    /// </summary>
    public static string Resource<T>() =>
        typeof(T).GetCustomAttribute<ResourceAttribute>() is { } own ? $"{own.Plural}.{own.Group}"
        : typeof(T).GetCustomAttribute<KubernetesEntityAttribute>() is { Group.Length: > 0 } grouped
            ? $"{grouped.PluralName}.{grouped.Group}"
        : typeof(T).GetCustomAttribute<KubernetesEntityAttribute>()!.PluralName;
}
