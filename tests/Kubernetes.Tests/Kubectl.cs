using System.Runtime.CompilerServices;
using System.Text.Json;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Runs kubectl against the cluster that KUBECONFIG points to, as a user would.</summary>
static class Kubectl
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static Task<ShellResult> TryAsync(params string[] arguments) =>
        Shell.RunAsync("kubectl", arguments, null, TimeSpan.FromMinutes(2), cancellationToken: Cancellation);

    /// <summary>Runs kubectl and returns its standard output.</summary>
    /// <exception cref="InvalidOperationException">
    /// The command failed. The message contains the command and its output.
    /// </exception>
    public static async Task<string> RunAsync(params string[] arguments) =>
        (await TryAsync(arguments)).Succeeded().Output;

    public static async Task<JsonElement> GetAsync(params string[] arguments) =>
        JsonElement.Parse(await RunAsync(["get", "-o", "json", .. arguments]));

    /// <summary>
    /// Reads one of the operator's custom resources directly from the API server. Tests poll four times per second, and
    /// each start of kubectl would use 0.1 s of CPU time that the system under test needs.
    /// </summary>
    /// <exception cref="InvalidOperationException">The API server returned an error or did not respond.</exception>
    public static async Task<JsonElement> ReadAsync(string plural, string name, string @namespace = "default")
    {
        try
        {
            return (JsonElement)
                await Server.Value.CustomObjects.GetNamespacedCustomObjectAsync(
                    "storecluster.io",
                    "v1beta1",
                    @namespace,
                    plural,
                    name,
                    Cancellation
                );
        }
        catch (Exception failure) when (failure is HttpOperationException or HttpRequestException)
        {
            throw new InvalidOperationException($"{plural}/{name}: {failure.Message}", failure);
        }
    }

    /// <summary>
    /// Reads a pod in the default namespace without starting kubectl. Returns <c>null</c> if the request fails.
    /// </summary>
    public static async Task<V1Pod?> FindPodAsync(string name)
    {
        try
        {
            return await Server.Value.CoreV1.ReadNamespacedPodAsync(name, "default", cancellationToken: Cancellation);
        }
        catch (Exception failure) when (failure is HttpOperationException or HttpRequestException)
        {
            return null;
        }
    }

    /// <summary>Reads built-in resources without starting kubectl.</summary>
    /// <exception cref="InvalidOperationException">The API server returned an error or did not respond.</exception>
    public static async Task<T> ReadAsync<T>(Func<ICoreV1Operations, Task<T>> read)
    {
        try
        {
            return await read(Server.Value.CoreV1);
        }
        catch (Exception failure) when (failure is HttpOperationException or HttpRequestException)
        {
            throw new InvalidOperationException($"{typeof(T).Name}: {failure.Message}", failure);
        }
    }

    static readonly Lazy<k8s.Kubernetes> Server = new(() =>
        new k8s.Kubernetes(KubernetesClientConfiguration.BuildDefaultConfig())
    );

    public static async Task ApplyAsync(string yaml) => (await FileAsync("apply", yaml)).Succeeded();

    /// <summary>Waits for a condition, and tolerates API server errors and timeouts in the meantime.</summary>
    /// <param name="check">Returns <c>null</c> if the condition is met, and otherwise a failure message.</param>
    public static Task UntilAsync(
        Func<Task<string?>> check,
        TimeSpan within,
        [CallerArgumentExpression(nameof(check))] string description = ""
    ) =>
        Wait.ForAsync(
            check,
            problem => problem is null,
            within,
            description,
            e => e is TimeoutException or InvalidOperationException
        );

    public static Task<ShellResult> FileAsync(string verb, string yaml) =>
        Shell.RunAsync("kubectl", [verb, "-f", "-"], null, TimeSpan.FromMinutes(1), yaml, Cancellation);
}
