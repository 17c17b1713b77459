using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using k8s.Models;
using Operator.Controller.Errors;
using Operator.Controller.KubernetesApi;
using Operator.Core.Backup;
using Operator.Core.Model;

namespace Operator.Controller.Members;

/// <summary>
/// Queries the status of backup agents, and requests backups from them. An agent that does not respond is treated as
/// absent.
/// </summary>
/// <param name="dial">Creates the connection to a pod.</param>
sealed class AgentClient(MemberDialer dial)
{
    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The maximum size of a response. A response that lists a hundred unusable backups is half this size.
    /// </summary>
    const int MaxResponseBytes = 64 << 10;

    /// <summary>
    /// Returns the reports of the agents in all running pods, regardless of the health of their members.
    /// </summary>
    public async Task<IReadOnlyDictionary<MemberName, AgentReport>> GetReportsAsync(
        ObjectKey cluster,
        IReadOnlyList<V1Pod> pods,
        CancellationToken cancellation
    )
    {
        var responses = await Task.WhenAll(
            from pod in pods
            where pod.Spec?.Containers?.Any(container => container.Name == ContainerNames.Agent) == true
            where pod.Status is { Phase: "Running", PodIP.Length: > 0 }
            let member = MemberName.FromPodName(cluster.Name, pod.Metadata.Name)
            where member is not null
            select QueryAsync(member!.Value, pod)
        );
        return responses.Where(one => one.Report is not null).ToDictionary(one => one.Member, one => one.Report!);

        async Task<(MemberName Member, AgentReport? Report)> QueryAsync(MemberName member, V1Pod pod)
        {
            var response = await StatusAsync(pod.Status.PodIP, cancellation);
            if (response is not { HasPlausibleTimes: true } || response.Bounded() is not { } report)
                return (member, null);
            return (member, report with { Location = report.Location is null ? null : AgentContainer.LocationOf(pod) });
        }
    }

    /// <summary>Requests a full backup that is newer than <paramref name="after"/>.</summary>
    /// <param name="agent">The agent's control endpoint.</param>
    /// <param name="after">The ID of the latest full backup, or an empty string if none exists.</param>
    /// <param name="verify">The ID of the new backup, once it exists and awaits a restore verification.</param>
    /// <param name="password">
    /// The agent's password, if authentication is enabled. Only an HMAC that is derived from it is sent.
    /// </param>
    public async Task<ReconcileError?> RequestFullBackupAsync(
        MemberEndpoint agent,
        MemberName member,
        string after,
        string? verify,
        string? password,
        CancellationToken cancellation
    )
    {
        var query = verify is null ? $"after={after}" : $"after={after}&verify={Uri.EscapeDataString(verify)}";
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri($"{agent.Url}/full?{query}"));
        if (password is not null)
            request.Headers.Authorization = new AuthenticationHeaderValue("HMAC", Sign(password, after));
        return await SendAsync(
            agent,
            async (client, deadline) =>
            {
                using var response = await client.SendAsync(
                    request,
                    HttpCompletionOption.ResponseHeadersRead,
                    deadline
                );
                return response.IsSuccessStatusCode ? null : new AgentError(member, response.StatusCode);
            },
            cancellation
        );
    }

    Task<AgentReport?> StatusAsync(string ip, CancellationToken cancellation)
    {
        var agent = new MemberEndpoint(ip, Ports.Agent, ip, Tls: null);
        return SendAsync(
            agent,
            async (client, deadline) =>
                JsonSerializer.Deserialize(
                    await client.GetStringAsync(new Uri($"{agent.Url}/status"), deadline),
                    AgentJson.Default.AgentReport
                ),
            cancellation
        );
    }

    /// <summary>
    /// Sends a request on a new connection. Connections are not reused, because reconciles are seconds apart and pods
    /// are replaced.
    /// </summary>
    async Task<T?> SendAsync<T>(
        MemberEndpoint agent,
        Func<HttpClient, CancellationToken, Task<T?>> send,
        CancellationToken cancellation
    )
        where T : class
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(RequestTimeout);
        try
        {
            using var client = new HttpClient(dial(agent, shown: null))
            {
                MaxResponseContentBufferSize = MaxResponseBytes,
            };
            return await send(client, deadline.Token);
        }
        catch (Exception) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    static string Sign(string password, string after) =>
        Convert.ToHexStringLower(
            HMACSHA256.HashData(Encoding.UTF8.GetBytes(password), Encoding.UTF8.GetBytes($"full after {after}"))
        );
}

/// <summary>
/// The error for a request that an agent rejected. The response body is untrusted, so it is never included in the
/// message.
/// </summary>
sealed record AgentError(MemberName Member, HttpStatusCode Status)
    : ReconcileError($"the backup agent of {Member} rejected the backup request: {(int)Status} ({Explain(Status)})")
{
    static string Explain(HttpStatusCode status) =>
        status switch
        {
            HttpStatusCode.Unauthorized => "the operator did not authenticate with the agent's password",
            HttpStatusCode.ServiceUnavailable => "the agent cannot read its password",
            _ => "see the agent's log for details",
        };
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(AgentReport))]
sealed partial class AgentJson : JsonSerializerContext;
