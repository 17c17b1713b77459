using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

public sealed class InitContainerTests
{
    [Theory]
    [InlineData("{state: {waiting: {reason: ImagePullBackOff}}}", true)]
    [InlineData("{state: {waiting: {reason: CrashLoopBackOff}}, restartCount: 2}", true)]
    [InlineData("{state: {terminated: {exitCode: 1}}}", true)]
    [InlineData("{state: {running: {}}, ready: false, restartCount: 2}", true)]
    [InlineData("{state: {running: {}}, ready: false}", false)]
    [InlineData("{state: {waiting: {reason: PodInitializing}}}", false)]
    [InlineData("{state: {terminated: {exitCode: 0}}, restartCount: 2}", false)]
    public void A_failing_init_container_from_the_pod_template_counts_as_a_member_failure(string init, bool fails)
    {
        var pod = k8s.KubernetesYaml.Deserialize<V1Pod>(
            $$"""
            metadata: {name: orders-1-0, namespace: shop}
            status:
              containerStatuses: [{name: store, state: {waiting: {reason: PodInitializing} } }]
              initContainerStatuses: [{{init}}]
            """
        );
        pod.Status.InitContainerStatuses[0].Name = "proxy";
        var member = new MemberName("orders", 1);
        Assert.Equal(fails ? Reason.ContainerFailed : Reason.Starting, PodHealth.Evaluate(pod, member).Reason);
        Assert.Equal(fails, PodHealth.CannotStart(pod, member));
    }
}
