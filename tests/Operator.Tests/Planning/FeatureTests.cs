using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Monitoring;
using Operator.Core.Status;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies that a feature defined only in this file takes effect once it and its rule are added to the lists.
/// </summary>
public sealed class FeatureTests
{
    const string ServiceName = "orders-debug";

    [Fact]
    public void A_feature_rule_applies_its_object_once()
    {
        var view = Enabled(Serving());
        var plan = Planner.Decide(Planner.Diagnose(view));
        var service = Assert.IsType<V1Service>(Assert.IsType<Step.Apply>(plan.Step).Object);
        Assert.Equal(("DebugService", ServiceName), (plan.Rule, service.Name()));

        var applied = view with { Services = [.. view.Services, service] };
        Assert.NotEqual("DebugService", Planner.Decide(Planner.Diagnose(applied)).Rule);
    }

    [Fact]
    public void A_feature_rule_runs_after_the_rules_that_precede_it_in_the_list()
    {
        var view = Enabled(Serving()) with { Services = [] };
        Assert.Equal(RuleId.Services, Planner.Decide(Planner.Diagnose(view)).Rule);
    }

    [Fact]
    public void A_pod_template_change_by_a_feature_causes_a_rolling_update()
    {
        Assert.DoesNotContain(Planner.Diagnose(Serving()).Members, member => member.Outdated);

        var diagnosis = Planner.Diagnose(Enabled(Serving()));
        Assert.All(diagnosis.Members, member => Assert.True(member.Outdated));
        var name = diagnosis.Members[0].Name;
        var set = DesiredStatefulSet.Member(diagnosis.View, name, BootstrapMode.Existing(name, "shop"), set: null);
        Assert.Contains("--enable-pprof", set.Spec.Template.Spec.Containers[0].Args);
    }

    [Fact]
    public void A_feature_observation_is_passed_to_its_rule_and_its_condition()
    {
        // Only Operator.Core can declare an observation, so the feature reads an existing one.
        var observation = new MonitoringObservation { ReadError = "the port is in use" };
        var diagnosis = Planner.Diagnose(Enabled(Serving()).With(observation));
        var status = StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);

        Assert.Contains(status.Blocked!, blocked => blocked is { Rule: "DebugService", Message: "the port is in use" });
        var condition = Conditions.Find(status.Conditions, "DebugReady")!;
        Assert.Equal(("False", "the port is in use"), (condition.Status, condition.Message));
    }

    static ClusterView Serving() => new World().Bootstrapped(3).View();

    static ClusterView Enabled(ClusterView view)
    {
        var rules = RuleList.All.ToList();
        var services = rules.FindIndex(rule => rule.Name == RuleId.Services);
        rules.Insert(services + 1, new Rule("DebugService", DebugFeature.EnsureService));
        return view with { Features = [.. Planner.Features, new DebugFeature()], Rules = rules };
    }

    sealed class DebugFeature : Feature
    {
        public override void ConfigureTemplate(PodBuilder pod) => pod.Store.Args.Add("--enable-pprof");

        public override IEnumerable<(string Type, ConditionValue? Value)> ReportConditions(
            Diagnosis diagnosis,
            Plan plan
        )
        {
            if (diagnosis.View.Monitoring.ReadError is { } error)
                yield return ("DebugReady", new("False", Reason.ResourceConflict, error));
        }

        public static Decision? EnsureService(Diagnosis diagnosis)
        {
            var view = diagnosis.View;
            if (view.Monitoring.ReadError is { } error)
                return new Decision.Decline(Reason.ResourceConflict, error);
            var service = new V1Service
            {
                Metadata = new() { Name = ServiceName },
                Spec = new() { Selector = Labels.Selector(view.Name) },
            };
            return ChildObject.Ensure(ChildObject.Complete(view.Cluster, service), view.Services);
        }
    }
}
