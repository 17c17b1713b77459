using k8s.Models;

namespace Operator.Core.Workload;

/// <summary>A container's variable that has the value of a field of its pod.</summary>
static class FieldVariable
{
    public static V1EnvVar Of(string name, string field) =>
        new()
        {
            Name = name,
            ValueFrom = new V1EnvVarSource { FieldRef = new V1ObjectFieldSelector { FieldPath = field } },
        };
}
