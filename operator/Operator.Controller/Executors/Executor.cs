using k8s.Models;
using Operator.Core;

namespace Operator.Controller;

/// <summary>Carries out one step.</summary>
sealed class Executor(
    KubeApi api,
    Caches caches,
    MemberClient members,
    AuthExecutor authentication,
    LoginTokens tokens,
    EventRecorder events,
    Fence fence
)
{
    readonly ObjectExecutor objects = new(api, caches, events);
    readonly MemberExecutor membership = new(members, tokens);
    readonly ClaimExecutor claims = new(api, caches);
    readonly CertificateExecutor certificates = new(api, caches);

    /// <returns>Null, or what went wrong.</returns>
    public Task<string?> ExecuteAsync(ClusterView view, Step step, CancellationToken cancellation)
    {
        fence.Require();
        return step switch
        {
            Step.MemberChange change => membership.ExecuteAsync(view, change, cancellation),
            Step.ClaimChange change => claims.ExecuteAsync(view, change, cancellation),
            Step.CertificateChange change => certificates.ExecuteAsync(view, change, cancellation),
            Step.Apply { Object: V1Secret secret } => certificates.ApplyAsync(view, secret, cancellation),
            Step.Authentication change => authentication.ExecuteAsync(view, change, cancellation),
            _ => objects.ExecuteAsync(view, step, cancellation),
        };
    }
}
