# The fields that the chart uses of other projects' resources. Check a new field against that project's own definition.
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: certificates.cert-manager.io}
spec:
  group: cert-manager.io
  names: {kind: Certificate, plural: certificates}
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [secretName, issuerRef]
              properties:
                secretName: &text {type: string}
                commonName: {type: string, maxLength: 64}
                duration: *text
                renewBefore: *text
                dnsNames: &texts {type: array, items: *text}
                ipAddresses: *texts
                uris: *texts
                usages: *texts
                issuerRef: {type: object, required: [name], properties: {name: *text, kind: *text, group: *text}}
                privateKey: {type: object, properties: {rotationPolicy: *text}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: servicemonitors.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  names: {kind: ServiceMonitor, plural: servicemonitors}
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [selector, endpoints]
              properties:
                jobLabel: &text {type: string}
                selector: {type: object, properties: {matchLabels: {type: object, additionalProperties: *text}}}
                endpoints:
                  type: array
                  items:
                    type: object
                    properties:
                      port: *text
                      path: *text
                      interval: *text
                      scheme: *text
                      authorization:
                        type: object
                        properties:
                          credentials: &key {type: object, required: [key], properties: {name: *text, key: *text}}
                      tlsConfig:
                        type: object
                        properties: {serverName: *text, ca: {type: object, properties: {secret: *key, configMap: *key}}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: prometheusrules.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  names: {kind: PrometheusRule, plural: prometheusrules}
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
                groups:
                  type: array
                  items:
                    type: object
                    properties:
                      name: &text {type: string}
                      rules:
                        type: array
                        items:
                          type: object
                          required: [expr]
                          properties:
                            alert: *text
                            expr: *text
                            for: *text
                            labels: &map {type: object, additionalProperties: *text}
                            annotations: *map
