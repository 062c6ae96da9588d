openapi: 3.1.0
info:
  title: Dohle console API
  version: '1'
  description: >-
    Everything the web console does. Bodies are JSON objects with the Content-Type application/json. 64-bit numbers
    are strings. In responses every property is present unless the schema lists the required ones, and null means
    unknown. A body with an unknown field or a value of the wrong type gets 400.
    A request with a foreign Origin or Host, a change to a read-only cluster, or a request beyond the user's role gets 403.
    A request that a page repeats by itself has the header X-Idle-Ms, the time since its user's last input, and does not prolong the session.
    Every change takes the header X-Preview, with which it changes nothing and returns a Preview, and the header X-Confirm with the id of a preview.
    It then gets 409 PREVIEW_OUTDATED if the request or the cluster differs from that preview, and has no further effect if it is repeated.
    Without X-Confirm, a change that has a harm gets 428 CONFIRMATION_REQUIRED. Both failures have the current preview.
servers:
  - url: /api/v1/clusters/{cluster}
    variables: { cluster: { default: local } }
security: [{}, { session: [] }]

paths:
  /clusters:
    servers: [{ url: /api/v1 }]
    get:
      summary: List the clusters; needs no login.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ClusterList' } } }
        default: { $ref: '#/components/responses/Failed' }
  /login:
    post:
      summary: Log in, and set the session cookie.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/Credentials' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /logout:
    post:
      summary: End the session.
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /rights:
    get:
      summary: List what the user's role and the cluster's ACLs allow, in general or for one resource.
      parameters:
        - { name: topic, in: query, schema: { type: string } }
        - { name: group, in: query, schema: { type: string } }
        - { name: subject, in: query, schema: { type: string } }
        - { name: connector, in: query, schema: { type: string } }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/RightList' } } }
        default: { $ref: '#/components/responses/Failed' }
  /overview:
    get:
      summary: Get problems, totals and graphs.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Overview' } } }
        default: { $ref: '#/components/responses/Failed' }
  /flow:
    get:
      summary: Get the data flow of the cluster, or of the applications that use a topic.
      parameters:
        - { name: topic, in: query, schema: { type: string } }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Flow' } } }
        default: { $ref: '#/components/responses/Failed' }
  /clients:
    get:
      summary: List the clients of the cluster or of a topic.
      parameters:
        - { name: topic, in: query, schema: { type: string } }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ClientList' } } }
        default: { $ref: '#/components/responses/Failed' }
  /brokers:
    get:
      summary: List the brokers and the controller quorum.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/BrokerList' } } }
        default: { $ref: '#/components/responses/Failed' }
  /brokers/{broker}:
    parameters:
      - $ref: '#/components/parameters/broker'
    get:
      summary: Describe a broker.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/BrokerDetail' } } }
        default: { $ref: '#/components/responses/Failed' }
    delete:
      summary: Unregister a broker that is down and has no replicas.
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /topics:
    get:
      summary: List the topics.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/TopicList' } } }
        default: { $ref: '#/components/responses/Failed' }
    post:
      summary: Create a topic.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/NewTopic' } } }
      responses:
        '201': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /topics/{topic}:
    parameters:
      - $ref: '#/components/parameters/topic'
    get:
      summary: Describe a topic.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/TopicDetail' } } }
        default: { $ref: '#/components/responses/Failed' }
    delete:
      summary: Delete a topic.
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /topics/{topic}/partitions:
    parameters:
      - $ref: '#/components/parameters/topic'
    post:
      summary: Add partitions.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/PartitionCount' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /topics/{topic}/delete-records:
    parameters:
      - $ref: '#/components/parameters/topic'
    post:
      summary: Delete records.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/RecordDeletion' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /topics/{topic}/records/search:
    parameters:
      - $ref: '#/components/parameters/topic'
    post:
      summary: Run one step of a search or tail.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/RecordSearch' } } }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/RecordPage' } } }
        default: { $ref: '#/components/responses/Failed' }
  /topics/{topic}/records:
    parameters:
      - $ref: '#/components/parameters/topic'
    post:
      summary: Produce a record.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/NewRecord' } } }
      responses:
        '201':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/RecordPosition' } } }
        default: { $ref: '#/components/responses/Failed' }
  /topics/{topic}/records/{partition}/{offset}/resend:
    parameters:
      - $ref: '#/components/parameters/topic'
      - $ref: '#/components/parameters/partition'
      - $ref: '#/components/parameters/offset'
    post:
      summary: Produce a copy of a record, with the parts that the body replaces.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/ResendTarget' } } }
      responses:
        '201':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/RecordPosition' } } }
        default: { $ref: '#/components/responses/Failed' }
  /csv:
    post:
      summary: Write rows of strings, numbers and nulls as CSV that a spreadsheet opens safely.
      requestBody:
        required: true
        content: { application/json: { schema: { type: object, properties: { rows: { type: array, items: { type: array, items: {} } } } } } }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { type: object, properties: { text: { type: string } } } } }
        default: { $ref: '#/components/responses/Failed' }
  /record-template:
    post:
      summary: Make an example value for a schema.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/TemplateRequest' } } }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/RecordTemplate' } } }
        default: { $ref: '#/components/responses/Failed' }
  /groups:
    get:
      summary: List the groups of all types.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/GroupList' } } }
        default: { $ref: '#/components/responses/Failed' }
  /groups/{group}:
    parameters:
      - $ref: '#/components/parameters/group'
    get:
      summary: Describe a group.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/GroupDetail' } } }
        default: { $ref: '#/components/responses/Failed' }
    delete:
      summary: Delete an empty group.
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /groups/{group}/offsets/preview:
    parameters:
      - $ref: '#/components/parameters/group'
    post:
      summary: Preview an offset reset.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/OffsetReset' } } }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/OffsetPreview' } } }
        default: { $ref: '#/components/responses/Failed' }
  /groups/{group}/offsets:
    parameters:
      - $ref: '#/components/parameters/group'
    put:
      summary: Commit offsets for an empty group.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/NewOffsets' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /groups/{group}/offsets/delete:
    parameters:
      - $ref: '#/components/parameters/group'
    post:
      summary: Delete a group's offsets for one topic, to which no member is subscribed.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/OffsetDeletion' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /groups/{group}/topology:
    parameters:
      - $ref: '#/components/parameters/group'
    get:
      summary: Get the topology of a Streams group.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Topology' } } }
        default: { $ref: '#/components/responses/Failed' }
  /groups/{group}/mark:
    parameters:
      - $ref: '#/components/parameters/group'
    put:
      summary: Mark a group as batch or retired for the overview, or remove its mark.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/GroupMark' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /brokers/{broker}/configs:
    parameters:
      - $ref: '#/components/parameters/broker'
    get:
      summary: List the settings of a broker.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ConfigList' } } }
        default: { $ref: '#/components/responses/Failed' }
    patch:
      summary: Change settings of a broker.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/ConfigChanges' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /broker-defaults/configs:
    get:
      summary: List the settings of all brokers.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ConfigList' } } }
        default: { $ref: '#/components/responses/Failed' }
    patch:
      summary: Change settings of all brokers.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/ConfigChanges' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /topics/{topic}/configs:
    parameters:
      - $ref: '#/components/parameters/topic'
    get:
      summary: List the settings of a topic.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ConfigList' } } }
        default: { $ref: '#/components/responses/Failed' }
    patch:
      summary: Change settings of a topic.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/ConfigChanges' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /groups/{group}/configs:
    parameters:
      - $ref: '#/components/parameters/group'
    get:
      summary: List the settings of a group.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ConfigList' } } }
        default: { $ref: '#/components/responses/Failed' }
    patch:
      summary: Change settings of a group.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/ConfigChanges' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /reassignments:
    get:
      summary: List the running reassignments.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Reassignments' } } }
        default: { $ref: '#/components/responses/Failed' }
    post:
      summary: Start a reassignment, or change its throttle.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/NewReassignment' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /reassignments/plan:
    post:
      summary: Propose a plan; changes nothing.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/PlanGoal' } } }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Plan' } } }
        default: { $ref: '#/components/responses/Failed' }
  /reassignments/cancel:
    post:
      summary: Cancel reassignments.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/Cancellation' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /balancer:
    get:
      summary: The state of the balancer, and its plan.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/BalancerStatus' } } }
        default: { $ref: '#/components/responses/Failed' }
    post:
      summary: Apply the plan once, pause, resume, or cancel the balancer's moves and pause.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/BalancerCommand' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /leader-elections:
    post:
      summary: Elect preferred leaders.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/Election' } } }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ElectionResults' } } }
        default: { $ref: '#/components/responses/Failed' }
  /leader-elections/preview:
    post:
      summary: List the partitions whose leader is not the preferred one. Changes nothing.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/Election' } } }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ElectionPreview' } } }
        default: { $ref: '#/components/responses/Failed' }
  /acls:
    get:
      summary: List the ACLs.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/AclList' } } }
        default: { $ref: '#/components/responses/Failed' }
    post:
      summary: Create ACLs.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/Acls' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /acls/delete:
    post:
      summary: Delete exactly these ACLs.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/Acls' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /users:
    get:
      summary: List the SCRAM credentials.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ScramUserList' } } }
        default: { $ref: '#/components/responses/Failed' }
  /users/{user}/{mechanism}:
    parameters:
      - $ref: '#/components/parameters/user'
      - $ref: '#/components/parameters/mechanism'
    put:
      summary: Set a password.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/ScramPassword' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
    delete:
      summary: Delete a credential.
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /quotas:
    get:
      summary: List the client quotas.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/QuotaList' } } }
        default: { $ref: '#/components/responses/Failed' }
    put:
      summary: Change the quotas of an entity.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/Quota' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /connect/connectors:
    get:
      summary: List the connectors; the response is that for expand=status&expand=info.
      parameters: [{ name: expand, in: query, schema: { type: array, items: { type: string } } }]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { type: object, additionalProperties: { $ref: '#/components/schemas/Connector' } } } }
        default: { $ref: '#/components/responses/Failed' }
    post:
      summary: Create a connector.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/NewConnector' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /connect/connectors/{name}:
    parameters:
      - $ref: '#/components/parameters/name'
    get:
      summary: Get a connector's settings, with secrets as [hidden].
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ConnectorInfo' } } }
        default: { $ref: '#/components/responses/Failed' }
    delete:
      summary: Delete a connector.
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /connect/connectors/{name}/config:
    parameters:
      - $ref: '#/components/parameters/name'
    put:
      summary: Replace a connector's settings; [hidden] keeps a secret.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/Settings' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /connect/connectors/{name}/status:
    parameters:
      - $ref: '#/components/parameters/name'
    get:
      summary: Get the state of a connector and its tasks.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ConnectorStatus' } } }
        default: { $ref: '#/components/responses/Failed' }
  /connect/connectors/{name}/topics:
    parameters:
      - $ref: '#/components/parameters/name'
    get:
      summary: List the topics that a connector has used.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { type: object, additionalProperties: { $ref: '#/components/schemas/ConnectorTopics' } } } }
        default: { $ref: '#/components/responses/Failed' }
  /connect/connectors/{name}/pause:
    parameters:
      - $ref: '#/components/parameters/name'
    put:
      summary: Pause a connector.
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /connect/connectors/{name}/resume:
    parameters:
      - $ref: '#/components/parameters/name'
    put:
      summary: Resume a connector.
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /connect/connectors/{name}/stop:
    parameters:
      - $ref: '#/components/parameters/name'
    put:
      summary: Stop a connector.
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /connect/connectors/{name}/restart:
    parameters:
      - $ref: '#/components/parameters/name'
    post:
      summary: Restart a connector.
      parameters: [{ name: includeTasks, in: query, schema: { type: boolean } }]
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /connect/connectors/{name}/tasks/{task}/restart:
    parameters:
      - $ref: '#/components/parameters/name'
      - $ref: '#/components/parameters/task'
    post:
      summary: Restart a task.
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /connect/connectors/{name}/offsets:
    parameters:
      - $ref: '#/components/parameters/name'
    get:
      summary: Get a connector's offsets.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/ConnectorOffsets' } } }
        default: { $ref: '#/components/responses/Failed' }
    patch:
      summary: Change the offsets of a stopped connector.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/ConnectorOffsets' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
    delete:
      summary: Reset the offsets of a stopped connector.
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /connect/connector-plugins:
    get:
      summary: List the connector plug-ins.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: '#/components/schemas/Plugin' } } } }
        default: { $ref: '#/components/responses/Failed' }
  /connect/connector-plugins/{plugin}/config:
    parameters:
      - $ref: '#/components/parameters/plugin'
    get:
      summary: List the settings of a plug-in.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: '#/components/schemas/PluginSetting' } } } }
        default: { $ref: '#/components/responses/Failed' }
  /connect/connector-plugins/{plugin}/config/validate:
    parameters:
      - $ref: '#/components/parameters/plugin'
    put:
      summary: Validate settings.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/Settings' } } }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/Validation' } } }
        default: { $ref: '#/components/responses/Failed' }
  /registry/subjects:
    get:
      summary: List the subjects.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { type: array, items: { type: string } } } }
        default: { $ref: '#/components/responses/Failed' }
  /registry/subjects/{subject}:
    parameters:
      - $ref: '#/components/parameters/subject'
    delete:
      summary: Delete a subject.
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /registry/subjects/{subject}/versions:
    parameters:
      - $ref: '#/components/parameters/subject'
    get:
      summary: List the versions of a subject.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { type: array, items: { type: integer } } } }
        default: { $ref: '#/components/responses/Failed' }
    post:
      summary: Register a schema.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/NewSchema' } } }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/SchemaId' } } }
        default: { $ref: '#/components/responses/Failed' }
  /registry/subjects/{subject}/versions/{version}:
    parameters:
      - $ref: '#/components/parameters/subject'
      - $ref: '#/components/parameters/version'
    get:
      summary: Get a version.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/SchemaVersion' } } }
        default: { $ref: '#/components/responses/Failed' }
    delete:
      summary: Delete a version.
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }
  /registry/schemas/ids/{id}/versions:
    parameters:
      - $ref: '#/components/parameters/id'
    get:
      summary: List the versions that have a schema id.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: '#/components/schemas/SubjectVersion' } } } }
        default: { $ref: '#/components/responses/Failed' }
  /registry/compatibility/subjects/{subject}/versions:
    parameters:
      - $ref: '#/components/parameters/subject'
    post:
      summary: Check a schema against a subject.
      parameters: [{ name: verbose, in: query, schema: { type: boolean } }]
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/NewSchema' } } }
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/CompatibilityResult' } } }
        default: { $ref: '#/components/responses/Failed' }
  /registry/config:
    get:
      summary: Get the global compatibility level.
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/CompatibilityLevel' } } }
        default: { $ref: '#/components/responses/Failed' }
  /registry/config/{subject}:
    parameters:
      - $ref: '#/components/parameters/subject'
    get:
      summary: Get the compatibility level of a subject.
      parameters: [{ name: defaultToGlobal, in: query, schema: { type: boolean } }]
      responses:
        '200':
          description: Success
          content: { application/json: { schema: { $ref: '#/components/schemas/CompatibilityLevel' } } }
        default: { $ref: '#/components/responses/Failed' }
    put:
      summary: Set the compatibility level of a subject.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: '#/components/schemas/NewCompatibility' } } }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        default: { $ref: '#/components/responses/Failed' }

components:
  securitySchemes:
    session: { type: apiKey, in: cookie, name: dohle_login, description: dohle_login_CLUSTER for a Kafka login. }
  parameters:
    broker: { name: broker, in: path, required: true, schema: { type: string } }
    topic: { name: topic, in: path, required: true, schema: { type: string } }
    partition: { name: partition, in: path, required: true, schema: { type: integer } }
    offset: { name: offset, in: path, required: true, schema: { type: string } }
    group: { name: group, in: path, required: true, schema: { type: string } }
    user: { name: user, in: path, required: true, schema: { type: string } }
    mechanism: { name: mechanism, in: path, required: true, schema: { type: string } }
    name: { name: name, in: path, required: true, schema: { type: string } }
    task: { name: task, in: path, required: true, schema: { type: integer } }
    plugin: { name: plugin, in: path, required: true, schema: { type: string } }
    subject: { name: subject, in: path, required: true, schema: { type: string } }
    version: { name: version, in: path, required: true, schema: { type: integer } }
    id: { name: id, in: path, required: true, schema: { type: integer } }
  responses:
    Done:
      description: Success
      content: { application/json: { schema: {} } }
    Failed:
      description: Failure
      content: { application/json: { schema: { $ref: '#/components/schemas/Failure' } } }
  schemas:
    Int64: { type: string, pattern: '^-?[0-9]+$' }
    All: { type: string, enum: [all] }
    FieldFormat: { type: string, enum: [auto, text, hex, integer, float] }
    Failure:
      description: The error is the name of a Kafka error, or LOGIN_REQUIRED, READ_ONLY, FORBIDDEN, SERVICE_ERROR, CONFIRMATION_REQUIRED, PREVIEW_OUTDATED.
      type: object
      required: [error, message]
      properties:
        error: { type: string }
        message: { type: string }
        preview: { $ref: '#/components/schemas/Preview' }
    Preview:
      description: It has no changes if nothing would be replaced or lost. Its id is valid for the same user and console process.
      type: object
      properties:
        id: { type: string }
        changes: { type: array, items: { $ref: '#/components/schemas/PlannedChange' } }
    PlannedChange:
      description: As in the JSON output of dohle apply.
      type: object
      properties:
        resource: { type: string, description: 'Such as topic:orders.' }
        action: { type: string, enum: [create, alter, delete] }
        text: { type: string }
        values:
          type: array
          items:
            type: object
            properties:
              name: { type: string }
              old: { type: [string, 'null'], description: Null if it is not set. }
              new: { type: [string, 'null'] }
        harm: { type: [string, 'null'], description: Why the change needs a confirmation. }
        consequence: { type: [string, 'null'], description: What it does to the data that exists now. }
        lost_records: { type: [integer, 'null'] }
    Cluster:
      type: object
      properties:
        name: { type: string }
        login: { type: string, enum: [none, password, kafka, oidc] }
        role: { type: [string, 'null'], enum: [viewer, operator, administrator, null], description: The highest for any resource. }
        limited: { type: boolean, description: The user has roles only for some names. }
        user: { type: [string, 'null'] }
        readOnly: { type: boolean }
        hasRegistry: { type: boolean }
        hasConnect: { type: boolean }
        hasMetrics: { type: boolean }
    ClusterList:
      type: object
      properties:
        clusters: { type: array, items: { $ref: '#/components/schemas/Cluster' } }
    Right:
      type: string
      enum: [operate, administer, createTopics, addPartitions, configureTopics, deleteTopics, produce, resetOffsets, deleteGroups, configureGroups, configureCluster, reassign, operateServices, administerServices]
    RightList:
      type: object
      properties:
        rights: { type: array, items: { $ref: '#/components/schemas/Right' } }
    Credentials:
      type: object
      required: [user, password]
      properties:
        user: { type: string }
        password: { type: string }
    Gap:
      description: A part of the response that could not be read.
      type: object
      properties:
        part: { type: string, enum: [cluster, broker, topics, offsets, log_dirs, groups, quorum, health, metrics, transactions, connect, connector_progress, connector_wait, group_progress, group_lag, group_loss, group_marks, upload_progress, servers, clients, client_traffic, client_overflow, awaited_topics] }
        denied: { type: boolean, description: The user lacks a right; nothing is known to be wrong. }
        broker: { type: [integer, 'null'] }
        message: { type: string }
    Rate:
      description: Per second; the latest sample, and averages over 1, 5 and 15 minutes.
      type: object
      properties:
        now: { type: [number, 'null'] }
        m1: { type: number }
        m5: { type: number }
        m15: { type: number }
    Rates:
      type: object
      properties:
        recordsIn: { oneOf: [{ $ref: '#/components/schemas/Rate' }, { type: 'null' }] }
        bytesIn: { oneOf: [{ $ref: '#/components/schemas/Rate' }, { type: 'null' }] }
        bytesOut: { oneOf: [{ $ref: '#/components/schemas/Rate' }, { type: 'null' }] }
        bytesRejected: { oneOf: [{ $ref: '#/components/schemas/Rate' }, { type: 'null' }] }
        failedFetches: { oneOf: [{ $ref: '#/components/schemas/Rate' }, { type: 'null' }] }
        failedProduces: { oneOf: [{ $ref: '#/components/schemas/Rate' }, { type: 'null' }] }
        schemaViolations: { oneOf: [{ $ref: '#/components/schemas/Rate' }, { type: 'null' }] }
    Graphs:
      description: Each series has a value for each of the times (Unix milliseconds); null is a missing sample.
      type: object
      required: [times]
      properties:
        times: { type: array, items: { type: integer } }
        recordsIn: { oneOf: [{ type: array, items: { type: [number, 'null'] } }, { type: 'null' }] }
        bytesIn: { oneOf: [{ type: array, items: { type: [number, 'null'] } }, { type: 'null' }] }
        bytesOut: { oneOf: [{ type: array, items: { type: [number, 'null'] } }, { type: 'null' }] }
        lag: { type: array, items: { type: [number, 'null'] } }
    LogDir:
      type: object
      properties:
        path: { type: string }
        offline: { type: boolean }
        totalBytes: { type: [integer, 'null'] }
        usableBytes: { type: [integer, 'null'] }
        logBytes: { type: integer }
        replicas: { type: integer }
    Broker:
      description: A skew of 0.2 is a fifth above the average.
      type: object
      properties:
        id: { type: integer }
        address: { type: [string, 'null'] }
        rack: { type: [string, 'null'] }
        alive: { type: boolean }
        isController: { type: boolean }
        replicas: { type: [integer, 'null'] }
        leaders: { type: [integer, 'null'] }
        outOfSync: { type: integer }
        replicaSkew: { type: [number, 'null'] }
        leaderSkew: { type: [number, 'null'] }
        logDirs: { type: array, items: { $ref: '#/components/schemas/LogDir' } }
        rates: { $ref: '#/components/schemas/Rates' }
    QuorumMember:
      type: object
      properties:
        id: { type: integer }
        isVoter: { type: boolean }
        lag: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        lastFetchMs: { type: [integer, 'null'] }
    Quorum:
      type: object
      properties:
        leader: { type: [integer, 'null'] }
        epoch: { type: integer }
        highWatermark: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        members: { type: array, items: { $ref: '#/components/schemas/QuorumMember' } }
    Problem:
      description: There is one for each kind and cause.
      type: object
      properties:
        kind: { type: string, enum: [cluster_unreachable, broker_down, broker_unresponsive, log_dir_offline, node_unhealthy, node_degraded, disk_almost_full, no_active_controller, voter_down, offline_partitions, under_min_isr_partitions, under_replicated_partitions, hanging_transactions, records_truncated, groups_behind, stopped_groups, offsets_beyond_end, failed_connectors, blocked_connectors, restarted_connectors, paused_connectors, dead_letters, share_dead_letters, connectors_behind, connector_warnings, connect_unreachable, uploads_blocked, deletions_blocked, remote_reads_failing, registry_down, worker_down, mirror_unhealthy, backup_unhealthy, failing_clients, failing_logins, unread_records_deleted, late_records_dropped] }
        cause: { type: [string, 'null'], description: 'Of a symptom, the kind of the problem that explains it. That problem has no cause.' }
        details: { type: array, items: { type: string } }
        critical: { type: boolean }
        count: { type: integer }
        names: { type: array, items: { type: string } }
    Server:
      description: A configured URL. The age is a mirror's lag, or that of a backup's last consistent restore point.
      type: object
      properties:
        kind: { type: string, enum: [registry, connect, mirror, backup] }
        url: { type: string }
        status: { type: string, enum: [up, down, failing, paused, behind, standby, unknown] }
        ageMs: { type: [integer, 'null'] }
    Coverage:
      description: Since when all reporting brokers have watched their clients, and how many rows exceed the limit of 2,000.
      type: object
      properties:
        watchingSince: { type: [integer, 'null'] }
        omitted: { type: integer }
        gaps: { type: array, items: { $ref: '#/components/schemas/Gap' } }
    FlowRole:
      description: An application. It is named after its group if it has exactly one. The address is empty unless the name is a default client id.
      type: object
      properties:
        kind: { type: string, enum: [service, producer, consumer, client, group, streams, source, sink, mirror, broker] }
        name: { type: string }
        principal: { type: string }
        address: { type: string }
    FlowEdge:
      description: The use of a topic by a part of an application. The error is that of its failing requests, or FAILED for a connector.
      type: object
      properties:
        kind: { type: string, enum: [producer, consumer, client, group, streams, source, sink, mirror, broker] }
        name: { type: string }
        principal: { type: string }
        address: { type: string }
        application: { $ref: '#/components/schemas/FlowRole' }
        guess: { type: boolean, description: The part only probably belongs to that application. }
        topic: { type: string }
        internal: { type: boolean }
        use: { type: string, enum: [write, read, lookup] }
        bytes: { type: [integer, 'null'] }
        bytesPerSecond: { type: [integer, 'null'] }
        lag: { type: [string, 'null'] }
        error: { type: [string, 'null'] }
    Flow:
      description: The edges of the requested topic come first, then failing ones, then the busiest.
      type: object
      properties:
        edges: { type: array, items: { $ref: '#/components/schemas/FlowEdge' } }
        coverage: { $ref: '#/components/schemas/Coverage' }
    ClientBatches:
      description: What a producer sends.
      type: object
      properties:
        acks: { type: integer }
        compression: { type: string }
        meanBytes: { type: integer }
    ClientUse:
      description: A client's use of a topic or, after an error, of a group or transactional id.
      type: object
      properties:
        clientId: { type: string }
        principal: { type: string }
        address: { type: string }
        software: { type: string }
        version: { type: string }
        use: { type: string, enum: [write, read, lookup, group, transaction] }
        resource: { type: string }
        bytesPerSecond: { type: [integer, 'null'] }
        lastSeen: { type: integer }
        throttleMs: { type: [integer, 'null'] }
        batches: { oneOf: [{ $ref: '#/components/schemas/ClientBatches' }, { type: 'null' }] }
        error: { type: [string, 'null'] }
        errorTime: { type: [integer, 'null'] }
        failing: { type: boolean }
        missingTopic: { type: boolean, description: The client looks up a topic that does not exist and may not need it. }
    ClientList:
      description: Failing clients come first, then the busiest.
      type: object
      properties:
        clients: { type: array, items: { $ref: '#/components/schemas/ClientUse' } }
        coverage: { $ref: '#/components/schemas/Coverage' }
    Overview:
      description: A count is a lower bound if there is a gap in its part.
      type: object
      properties:
        clusterId: { type: string }
        time: { type: integer }
        problems: { type: array, items: { $ref: '#/components/schemas/Problem' } }
        missingTopics: { type: array, items: { type: string }, description: Topics that do not exist but that clients keep looking up; the most recent first. }
        topics: { type: [integer, 'null'] }
        partitions: { type: [integer, 'null'] }
        groups: { type: [integer, 'null'] }
        brokers: { type: array, items: { $ref: '#/components/schemas/Broker' } }
        quorum: { oneOf: [{ $ref: '#/components/schemas/Quorum' }, { type: 'null' }] }
        tiering: { oneOf: [{ $ref: '#/components/schemas/Tiering' }, { type: 'null' }] }
        rates: { $ref: '#/components/schemas/Rates' }
        graphs: { $ref: '#/components/schemas/Graphs' }
        servers: { type: array, items: { $ref: '#/components/schemas/Server' } }
        masks: { type: array, items: { $ref: '#/components/schemas/MaskedField' } }
        gaps: { type: array, items: { $ref: '#/components/schemas/Gap' } }
    MaskedField:
      description: One field of a mask, and what it has matched in the records that the console has read for its users.
      type: object
      properties:
        mask: { type: string }
        field: { type: string }
        topics: { type: [integer, 'null'], description: The number of topics that the mask applies to. }
        foundIn: { type: array, items: { type: string } }
        notFoundIn: { type: array, items: { type: string } }
    BrokerList:
      type: object
      properties:
        brokers: { type: array, items: { $ref: '#/components/schemas/Broker' } }
        quorum: { oneOf: [{ $ref: '#/components/schemas/Quorum' }, { type: 'null' }] }
        gaps: { type: array, items: { $ref: '#/components/schemas/Gap' } }
    BrokerTopic:
      type: object
      properties:
        name: { type: string }
        partitions: { type: integer }
        replicas: { type: integer }
        leaders: { type: integer }
        bytes: { type: [integer, 'null'] }
        skewed: { type: boolean }
        leaderSkewed: { type: boolean }
    BrokerDetail:
      type: object
      properties:
        broker: { $ref: '#/components/schemas/Broker' }
        topics: { type: array, items: { $ref: '#/components/schemas/BrokerTopic' } }
        graphs: { $ref: '#/components/schemas/Graphs' }
        gaps: { type: array, items: { $ref: '#/components/schemas/Gap' } }
    Tiering:
      description: Tiered storage of a partition, a topic or the cluster; null if nothing is known to be tiered. Apache Kafka reports no sizes.
      type: object
      required: [remoteBytes, uploadLagBytes]
      properties:
        remoteBytes: { type: [integer, 'null'], description: Before compression. }
        uploadLagBytes: { type: [integer, 'null'], description: Of closed segments that are not uploaded. }
        problems: { type: integer, description: 'Of a topic, its partitions with a problem.' }
        uploadProblem: { type: [string, 'null'], description: 'Of a partition, why its uploads fail or stand still.' }
        readProblem: { type: [string, 'null'], description: 'Of a partition, why its remote records cannot be read.' }
        deleteProblem: { type: [string, 'null'], description: 'Of a partition, why local or remote segments outlive their retention.' }
    Topic:
      description: Spread, skews and preferred leaders are percentages. The last two properties are only in the list.
      type: object
      required: [name, internal, partitions, replicationFactor, records, bytes, tiering, cleanupPolicy, retentionMs, retentionBytes, offline, underReplicated, underMinIsr, spread, skew, leaderSkew, preferredLeaders]
      properties:
        name: { type: string }
        internal: { type: boolean }
        partitions: { type: integer }
        replicationFactor: { type: integer }
        records: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        bytes: { type: [integer, 'null'], description: Of the leaders. }
        tiering: { oneOf: [{ $ref: '#/components/schemas/Tiering' }, { type: 'null' }] }
        cleanupPolicy: { type: [string, 'null'] }
        retentionMs: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        retentionBytes: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        offline: { type: integer }
        underReplicated: { type: integer }
        underMinIsr: { type: [integer, 'null'] }
        spread: { type: integer }
        skew: { type: integer }
        leaderSkew: { type: integer }
        preferredLeaders: { type: integer }
        recordsPerSecond: { type: [number, 'null'] }
        groups: { type: [integer, 'null'] }
    TopicList:
      type: object
      properties:
        topics: { type: array, items: { $ref: '#/components/schemas/Topic' } }
        gaps: { type: array, items: { $ref: '#/components/schemas/Gap' } }
    Partition:
      type: object
      properties:
        partition: { type: integer }
        leader: { type: [integer, 'null'] }
        replicas: { type: array, items: { type: integer } }
        isr: { type: array, items: { type: integer } }
        adding: { type: array, items: { type: integer } }
        startOffset: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        stableOffset: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        endOffset: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        bytes: { type: [integer, 'null'] }
        tiering: { oneOf: [{ $ref: '#/components/schemas/Tiering' }, { type: 'null' }] }
        underMinIsr: { type: boolean }
        hangingTransaction: { type: boolean }
    TopicBroker:
      type: object
      properties:
        id: { type: integer }
        replicas: { type: integer }
        leaders: { type: integer }
        bytes: { type: [integer, 'null'] }
        skewed: { type: boolean }
        leaderSkewed: { type: boolean }
    TopicGroup:
      type: object
      properties:
        id: { type: string }
        type: { type: string }
        state: { type: string }
        lag: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        lagMs: { type: [integer, 'null'] }
    TopicDetail:
      type: object
      properties:
        topic: { $ref: '#/components/schemas/Topic' }
        id: { type: string }
        sumOfEndOffsets: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        hasValidation: { type: boolean, description: False if the cluster is known to have no schema validation. }
        schemaViolations:
          description: Records that failed schema validation since their brokers started; null without a metrics page.
          oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }]
        partitions: { type: array, items: { $ref: '#/components/schemas/Partition' } }
        brokers: { type: array, items: { $ref: '#/components/schemas/TopicBroker' } }
        groups: { type: array, items: { $ref: '#/components/schemas/TopicGroup' } }
        rates: { $ref: '#/components/schemas/Rates' }
        graphs: { $ref: '#/components/schemas/Graphs' }
        gaps: { type: array, items: { $ref: '#/components/schemas/Gap' } }
    NewTopic:
      type: object
      required: [name]
      properties:
        name: { type: string }
        partitions: { type: integer }
        replicationFactor: { type: integer }
        configs: { type: object, additionalProperties: { type: string } }
    PartitionCount:
      description: The new total.
      type: object
      required: [count]
      properties:
        count: { type: integer }
    RecordDeletion:
      description: Nothing is deleted if a partition is offline or ends before the offset.
      type: object
      required: [partitions, before]
      properties:
        partitions: { oneOf: [{ type: array, items: { type: integer } }, { $ref: '#/components/schemas/All' }] }
        before: { type: string, pattern: '^([0-9]+|end)$' }
    ConfigSynonym:
      type: object
      properties:
        name: { type: string }
        value: { type: [string, 'null'] }
        source: { type: string }
    Config:
      type: object
      properties:
        name: { type: string }
        value: { type: [string, 'null'] }
        source: { type: string, enum: [unknown, topic, broker, cluster, file, default, logger, client_metrics, group] }
        type: { type: string }
        readOnly: { type: boolean }
        sensitive: { type: boolean }
        documentation: { type: [string, 'null'] }
        synonyms: { type: array, items: { $ref: '#/components/schemas/ConfigSynonym' } }
    ConfigList:
      type: object
      properties:
        configs: { type: array, items: { $ref: '#/components/schemas/Config' } }
    ConfigChanges:
      description: Null restores the default.
      type: object
      required: [configs]
      properties:
        configs: { type: object, additionalProperties: { type: [string, 'null'] } }
    RecordSearch:
      description: Repeat it with the returned cursor until that is null. The limit is at most 1,000, and maxFieldBytes 16 MiB.
      type: object
      required: []
      properties:
        from: { type: string, enum: [newest, oldest, offset, time, tail] }
        offset: { $ref: '#/components/schemas/Int64' }
        time: { $ref: '#/components/schemas/Int64' }
        partitions: { type: array, items: { type: integer } }
        search: { type: string }
        regex: { type: boolean }
        matchCase: { type: boolean }
        filter: { type: string, description: 'Such as: value.amount > 100 and headers.region = "kr"' }
        endTime: { $ref: '#/components/schemas/Int64', description: Only records with an earlier timestamp. }
        columns: { type: array, items: { type: string }, description: The paths of up to 20 fields. }
        plain: { type: boolean, description: 'The form that the page shows: Avro unions without wrappers, JSON escapes as characters, and text with a few invalid bytes as text.' }
        export: { type: boolean, description: Marks the search as an export in the audit log. }
        format: { type: string, enum: [jsonl, csv], description: 'Returns the matches as the lines of `dohle consume --json` or `--csv`. The limit is then at most 20,000. CSV needs columns.' }
        members: { type: array, items: { type: string }, description: The members of the last step's file. }
        searchIn: { type: array, items: { type: string, enum: [key, value, headers] } }
        uncommitted: { type: boolean }
        keyFormat: { $ref: '#/components/schemas/FieldFormat' }
        valueFormat: { $ref: '#/components/schemas/FieldFormat' }
        limit: { type: integer }
        maxFieldBytes: { type: integer }
        cursor: { type: string }
    Field:
      type: object
      required: [format, text, size, truncated]
      properties:
        format: { type: string, enum: [text, json, hex, schema, internal, integer, float] }
        text: { type: string }
        size: { type: integer }
        truncated: { type: boolean }
        schemaId: { type: integer }
        schemaType: { type: string }
        message: { type: string, description: The full name of the Protobuf message. }
        error: { type: string, description: Why it or a part of it is not decoded. }
        masked: { type: boolean, description: 'It or a part of it is replaced by [hidden].' }
        editable: { $ref: '#/components/schemas/Field', description: 'The form that can be produced again, if the text is not it.' }
    Header:
      type: object
      properties:
        key: { $ref: '#/components/schemas/Field' }
        value: { oneOf: [{ $ref: '#/components/schemas/Field' }, { type: 'null' }] }
    KafkaRecord:
      type: object
      properties:
        partition: { type: integer }
        offset: { $ref: '#/components/schemas/Int64' }
        timestamp: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        isLogAppendTime: { type: boolean }
        key: { oneOf: [{ $ref: '#/components/schemas/Field' }, { type: 'null' }] }
        value: { oneOf: [{ $ref: '#/components/schemas/Field' }, { type: 'null' }] }
        headers: { type: array, items: { $ref: '#/components/schemas/Header' } }
        headerCount: { type: integer }
        columns: { type: array, items: { type: [string, 'null'] } }
    PartitionError:
      type: object
      properties:
        partition: { type: integer }
        message: { type: string }
    OpenTransaction:
      description: It holds back this many offsets from readers of committed records.
      type: object
      properties:
        partition: { type: integer }
        offset: { $ref: '#/components/schemas/Int64' }
        offsets: { $ref: '#/components/schemas/Int64' }
    FileLayout:
      type: object
      properties:
        header: { type: string }
        members: { type: array, items: { type: string }, description: 'The columns of value.* in CSV. If there are more than in the request, the lines so far lack cells: start again with these.' }
    RecordPage:
      description: The offsets count what was left to read before and after this step; null for a tail. Only the first step, and each step of a tail, has open transactions.
      type: object
      properties:
        records: { type: array, items: { $ref: '#/components/schemas/KafkaRecord' } }
        lines: { type: array, items: { type: string }, description: Instead of records if there is a format. Each ends with a line break. }
        file: { oneOf: [{ $ref: '#/components/schemas/FileLayout' }, { type: 'null' }] }
        cursor: { type: [string, 'null'] }
        offsetsBefore: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        offsetsAfter: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        scannedRecords: { type: integer }
        scannedBytes: { type: integer }
        errors: { type: array, items: { $ref: '#/components/schemas/PartitionError' } }
        openTransactions: { type: array, items: { $ref: '#/components/schemas/OpenTransaction' } }
        unorderedPartitions: { type: array, items: { type: integer }, description: They have newer records behind older ones. }
        hasSkippedDeleted: { type: boolean, description: Records were deleted before they were read. }
        hasAllMasks: { type: boolean, description: 'Connect did not respond, so the topic may have the dead letters of any masked topic.' }
        filterFields:
          type: array
          description: The fields that the filter has looked for in this step.
          items: { type: object, properties: { name: { type: string }, found: { type: boolean } } }
        registryError: { type: [string, 'null'] }
        filterError: { type: [string, 'null'], description: Why a record that the filter rejected could not be decoded. }
    NewField:
      type: object
      required: [text]
      properties:
        format: { type: string, enum: [text, json, hex, schema] }
        text: { type: string }
        subject: { type: string }
        schemaId: { type: integer }
        message: { type: string, description: 'The Protobuf message; by default that of the edited record, or the first.' }
        plain: { type: boolean, description: Do not try Avro's JSON encoding before plain JSON. }
        truncated: { type: boolean, description: Rejected if true. }
        masked: { type: boolean, description: Rejected if true. }
        size: { type: integer, description: Ignored. }
        schemaType: { type: string, description: Ignored. }
        error: { type: string, description: Ignored. }
    TemplateRequest:
      type: object
      required: []
      properties:
        subject: { type: string }
        schemaId: { type: integer }
        message: { type: string }
    RecordTemplate:
      type: object
      properties:
        schemaId: { type: integer }
        schemaType: { type: string }
        messages: { type: array, items: { type: string } }
        message: { type: [string, 'null'] }
        text: { type: string }
    NewHeader:
      type: object
      required: [key]
      properties:
        key: { type: string }
        value: { oneOf: [{ $ref: '#/components/schemas/NewField' }, { type: 'null' }] }
    NewRecord:
      type: object
      required: [value]
      properties:
        partition: { type: integer }
        key: { oneOf: [{ $ref: '#/components/schemas/NewField' }, { type: 'null' }] }
        value: { oneOf: [{ $ref: '#/components/schemas/NewField' }, { type: 'null' }] }
        headers: { type: array, items: { $ref: '#/components/schemas/NewHeader' } }
    EditedHeader:
      description: A missing key or value is that of the record's header at the index in source.
      type: object
      required: []
      properties:
        source: { type: integer }
        key: { type: string }
        value: { oneOf: [{ $ref: '#/components/schemas/NewField' }, { type: 'null' }] }
    ResendTarget:
      description: Missing parts keep their bytes. A record that keeps its topic and key also keeps its partition by default.
      type: object
      required: []
      properties:
        topic: { type: string }
        partition: { type: integer }
        key: { oneOf: [{ $ref: '#/components/schemas/NewField' }, { type: 'null' }] }
        value: { oneOf: [{ $ref: '#/components/schemas/NewField' }, { type: 'null' }] }
        headers: { type: array, items: { $ref: '#/components/schemas/EditedHeader' } }
    RecordPosition:
      type: object
      properties:
        topic: { type: string }
        partition: { type: integer }
        offset: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
    TopicPartition:
      type: object
      required: [topic, partition]
      properties:
        topic: { type: string }
        partition: { type: integer }
    Group:
      description: The trend is the change of the lag per second.
      type: object
      properties:
        id: { type: string }
        type: { type: string }
        protocolType: { type: string }
        state: { type: string }
        assignor: { type: string }
        coordinator: { type: integer }
        members: { type: [integer, 'null'] }
        topics: { type: array, items: { type: string } }
        coverage: { type: [integer, 'null'] }
        lag: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        lagMs: { type: [integer, 'null'] }
        mark: { oneOf: [{ type: string, enum: [batch, retired] }, { type: 'null' }] }
        maxLagMs: { type: [integer, 'null'] }
        lagTrend: { type: number }
    GroupMark:
      type: object
      required: [mark]
      properties:
        mark: { type: string, enum: [batch, retired, none] }
        maxLagMs: { type: integer, description: How far a batch group may be behind; two days by default. }
    GroupList:
      type: object
      properties:
        groups: { type: array, items: { $ref: '#/components/schemas/Group' } }
        gaps: { type: array, items: { $ref: '#/components/schemas/Gap' } }
    GroupMember:
      type: object
      properties:
        id: { type: string }
        instanceId: { type: [string, 'null'] }
        clientId: { type: string }
        host: { type: string }
        partitions: { type: array, items: { $ref: '#/components/schemas/TopicPartition' } }
        activeTasks: { type: array, items: { type: string } }
        standbyTasks: { type: array, items: { type: string } }
    GroupOffset:
      type: object
      properties:
        topic: { type: string }
        partition: { type: integer }
        committed: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        startOffset: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        endOffset: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        lag: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        lagMs: { type: [integer, 'null'] }
        owners: { type: array, items: { type: string } }
    GroupDetail:
      type: object
      properties:
        group: { $ref: '#/components/schemas/Group' }
        offsets: { type: array, items: { $ref: '#/components/schemas/GroupOffset' } }
        members: { type: array, items: { $ref: '#/components/schemas/GroupMember' } }
        graphs: { $ref: '#/components/schemas/Graphs' }
        gaps: { type: array, items: { $ref: '#/components/schemas/Gap' } }
    OffsetDeletion:
      type: object
      properties:
        topic: { type: string }
    OffsetReset:
      type: object
      required: [to]
      properties:
        to: { type: string, enum: [earliest, latest, time, offset, shift] }
        value: { $ref: '#/components/schemas/Int64' }
        topics: { type: array, items: { type: string } }
        partitions: { type: array, items: { type: integer } }
    PreviewedOffset:
      type: object
      properties:
        topic: { type: string }
        partition: { type: integer }
        committed: { oneOf: [{ $ref: '#/components/schemas/Int64' }, { type: 'null' }] }
        offset: { $ref: '#/components/schemas/Int64' }
        lag: { $ref: '#/components/schemas/Int64' }
    OffsetPreview:
      type: object
      properties:
        offsets: { type: array, items: { $ref: '#/components/schemas/PreviewedOffset' } }
        members: { type: integer }
    NewOffset:
      type: object
      required: [topic, partition, offset]
      properties:
        topic: { type: string }
        partition: { type: integer }
        offset: { $ref: '#/components/schemas/Int64' }
    NewOffsets:
      type: object
      required: [offsets]
      properties:
        offsets: { type: array, items: { $ref: '#/components/schemas/NewOffset' } }
    Processor:
      type: object
      properties:
        name: { type: string }
        sourceTopics: { type: array, items: { type: string } }
        sinkTopic: { type: [string, 'null'] }
        stores: { type: array, items: { type: string } }
        successors: { type: array, items: { type: string } }
    Subtopology:
      type: object
      properties:
        id: { type: string }
        sourceTopics: { type: array, items: { type: string } }
        repartitionSourceTopics: { type: array, items: { type: string } }
        repartitionSinkTopics: { type: array, items: { type: string } }
        changelogTopics: { type: array, items: { type: string } }
        nodes: { type: array, items: { $ref: '#/components/schemas/Processor' } }
    Topology:
      type: object
      properties:
        subtopologies: { type: array, items: { $ref: '#/components/schemas/Subtopology' } }
    PlanGoal:
      description: By default for all live brokers. The topics are required for replicationFactor, all by default for balance, and not allowed for drain.
      type: object
      required: [goal]
      properties:
        goal: { type: string, enum: [balance, drain, replicationFactor] }
        topics: { type: array, items: { type: string } }
        brokers: { type: array, items: { type: integer } }
        broker: { type: integer }
        replicationFactor: { type: integer }
    PlannedMove:
      type: object
      properties:
        topic: { type: string }
        partition: { type: integer }
        current: { type: array, items: { type: integer } }
        replicas: { type: array, items: { type: integer } }
        bytes: { type: [integer, 'null'] }
        reason: { type: string }
    Plan:
      type: object
      properties:
        issues: { description: What the plan cannot achieve or gives up., type: array, items: { type: string } }
        partitions: { type: array, items: { $ref: '#/components/schemas/PlannedMove' } }
    Placement:
      type: object
      required: [topic, partition, replicas]
      properties:
        topic: { type: string }
        partition: { type: integer }
        replicas: { type: array, items: { type: integer } }
    NewReassignment:
      description: The throttle is in bytes per second. Without partitions it applies to what is running.
      type: object
      required: []
      properties:
        partitions: { type: array, items: { $ref: '#/components/schemas/Placement' } }
        throttle: { $ref: '#/components/schemas/Int64' }
        additional: { type: boolean }
        drainedBroker: { description: Is added to balancer.drained.brokers., type: integer }
    BalancerCommand:
      type: object
      required: [command]
      properties:
        command: { type: string, enum: [apply, pause, resume, cancel] }
    BalancerLoad:
      type: object
      properties:
        bytes: { type: [integer, 'null'] }
        replicas: { type: integer }
        leaders: { type: integer }
        diskPercent: { description: Of the fullest disk., type: [integer, 'null'] }
    BalancerBroker:
      type: object
      properties:
        id: { type: integer }
        rack: { type: [string, 'null'] }
        note: { description: Why it gets no replicas., type: [string, 'null'] }
        now: { $ref: '#/components/schemas/BalancerLoad' }
        after: { $ref: '#/components/schemas/BalancerLoad' }
    BalancerMove:
      type: object
      properties:
        topic: { type: string }
        partition: { type: integer }
        from: { type: array, items: { type: integer } }
        to: { type: array, items: { type: integer } }
        disks:
          type: array
          items: { type: object, properties: { broker: { type: integer }, path: { type: string } } }
        state: { type: string, enum: [stuck, running, planned] }
        reason: { type: string }
        bytes: { type: [integer, 'null'] }
        copiedBytes: { type: integer }
        stuckCause: { type: [string, 'null'] }
    BalancerStatus:
      description: docs/BALANCER.md explains the states. Null is unknown. At most 10,000 moves are listed.
      type: object
      properties:
        state: { type: string, enum: [balanced, limited, unbalanced, moving, paused, blocked, unknown] }
        summary: { type: string }
        inController: { description: False if the console has computed the plan. Only in this API., type: boolean }
        mode: { type: string, enum: ['off', advise, auto] }
        request: { type: string, enum: [none, apply, cancel] }
        paused: { type: boolean }
        drainedBrokers: { type: array, items: { type: integer } }
        plannedMoves: { type: integer }
        runningMoves: { type: integer }
        stuckMoves: { type: integer }
        completedMoves: { type: integer }
        bytesLeft: { type: [integer, 'null'] }
        secondsLeft: { type: [integer, 'null'] }
        throttle: { description: In bytes per second; null without moves., type: [integer, 'null'] }
        slowed: { description: The throttle is lowered because of Produce latency., type: boolean }
        issues: { type: array, items: { type: string } }
        brokers: { type: array, items: { $ref: '#/components/schemas/BalancerBroker' } }
        moves: { type: array, items: { $ref: '#/components/schemas/BalancerMove' } }
    RunningMove:
      type: object
      properties:
        topic: { type: string }
        partition: { type: integer }
        replicas: { type: array, items: { type: integer } }
        adding: { type: array, items: { type: integer } }
        removing: { type: array, items: { type: integer } }
        totalBytes: { type: integer }
        copiedBytes: { type: integer }
    Reassignments:
      type: object
      properties:
        partitions: { type: array, items: { $ref: '#/components/schemas/RunningMove' } }
        throttle: { type: [integer, 'null'] }
        gaps: { type: array, items: { $ref: '#/components/schemas/Gap' } }
    Cancellation:
      type: object
      required: [partitions]
      properties:
        partitions: { oneOf: [{ type: array, items: { $ref: '#/components/schemas/CancelledMove' } }, { $ref: '#/components/schemas/All' }] }
    CancelledMove:
      type: object
      required: [topic, partition]
      properties:
        topic: { type: string }
        partition: { type: integer }
        replicas: { type: array, items: { type: integer }, description: Fail if the running move has other replicas. }
    Election:
      type: object
      required: [topics]
      properties:
        topics: { oneOf: [{ type: array, items: { type: string } }, { $ref: '#/components/schemas/All' }] }
    PreviewedElection:
      type: object
      properties:
        topic: { type: string }
        partition: { type: integer }
        leader: { type: [integer, 'null'] }
        preferred: { type: integer }
        electable: { type: boolean, description: The preferred replica is alive and in the ISR. }
    ElectionPreview:
      type: object
      properties:
        partitions: { type: array, items: { $ref: '#/components/schemas/PreviewedElection' } }
        gaps: { type: array, items: { $ref: '#/components/schemas/Gap' } }
    ElectionResult:
      type: object
      properties:
        topic: { type: string }
        partition: { type: integer }
        error: { type: [string, 'null'] }
    ElectionResults:
      type: object
      properties:
        partitions: { type: array, items: { $ref: '#/components/schemas/ElectionResult' } }
    Acl:
      description: The values are Kafka's names, such as TOPIC, PREFIXED, READ and ALLOW.
      type: object
      required: [resourceType, resourceName, patternType, principal, host, operation, permission]
      properties:
        resourceType: { type: string }
        resourceName: { type: string }
        patternType: { type: string }
        principal: { type: string }
        host: { type: string }
        operation: { type: string }
        permission: { type: string }
    AclList:
      type: object
      properties:
        acls: { type: array, items: { $ref: '#/components/schemas/Acl' } }
        enabled: { type: boolean }
    Acls:
      type: object
      required: [acls]
      properties:
        acls: { type: array, items: { $ref: '#/components/schemas/Acl' } }
    ScramUser:
      type: object
      properties:
        user: { type: string }
        mechanism: { type: string }
        iterations: { type: integer }
    ScramUserList:
      type: object
      properties:
        users: { type: array, items: { $ref: '#/components/schemas/ScramUser' } }
    ScramPassword:
      type: object
      required: [password]
      properties:
        password: { type: string }
        iterations: { type: integer }
        create: { type: boolean, description: 'If true, fail with 409 if the user has a password for this mechanism. If false, fail with 404 if it has none.' }
    Quota:
      description: The entity has user, client-id or ip, where null is the default. A value of null removes the quota.
      type: object
      required: [entity, values]
      properties:
        entity: { type: object, additionalProperties: { type: [string, 'null'] } }
        values: { type: object, additionalProperties: { type: [string, 'null'] } }
    QuotaList:
      type: object
      properties:
        quotas: { type: array, items: { $ref: '#/components/schemas/Quota' } }
    Settings: { type: object, additionalProperties: { type: string } }
    TaskProgress:
      description: Only from Dohle workers.
      type: object
      required: []
      properties:
        records: { type: number }
        records_per_minute: { type: number }
        errors: { type: number }
        last_record_ms: { type: [number, 'null'] }
        lag: { type: [number, 'null'] }
        lag_ms: { type: number }
        warning: { type: string }
        lag_bytes: { type: number }
        health: { type: string }
        health_reason: { type: string }
        stalled_since_ms: { type: number }
        waits_for: { type: [string, 'null'] }
    ConnectState:
      type: object
      required: [state, worker_id]
      properties:
        id: { type: integer }
        state: { type: string }
        worker_id: { type: string }
        trace: { type: string }
        progress: { $ref: '#/components/schemas/TaskProgress' }
    ConnectorStatus:
      type: object
      required: [name, connector, tasks]
      properties:
        name: { type: string }
        type: { type: string }
        connector: { $ref: '#/components/schemas/ConnectState' }
        tasks: { type: array, items: { $ref: '#/components/schemas/ConnectState' } }
    ConnectorInfo:
      type: object
      properties:
        name: { type: string }
        config: { $ref: '#/components/schemas/Settings' }
    Connector:
      type: object
      properties:
        status: { $ref: '#/components/schemas/ConnectorStatus' }
        info: { $ref: '#/components/schemas/ConnectorInfo' }
    NewConnector:
      type: object
      required: [name, config]
      properties:
        name: { type: string }
        config: { $ref: '#/components/schemas/Settings' }
    ConnectorTopics:
      type: object
      properties:
        topics: { type: array, items: { type: string } }
    ConnectorOffsets:
      description: May hold 64-bit integers as JSON numbers.
      type: object
      properties:
        offsets: { type: array, items: {} }
    Plugin:
      type: object
      required: [class, type]
      properties:
        class: { type: string }
        type: { type: string }
        version: { type: string }
    PluginSetting:
      type: object
      properties:
        name: { type: string }
        type: { type: string }
        required: { type: boolean }
        default_value: { type: [string, 'null'] }
        importance: { type: string }
        documentation: { type: [string, 'null'] }
        group: { type: [string, 'null'] }
    ValidatedValue:
      type: object
      properties:
        name: { type: string }
        errors: { type: array, items: { type: string } }
    ValidatedSetting:
      type: object
      properties:
        value: { oneOf: [{ $ref: '#/components/schemas/ValidatedValue' }, { type: 'null' }] }
    Validation:
      type: object
      properties:
        error_count: { type: integer }
        configs: { type: array, items: { $ref: '#/components/schemas/ValidatedSetting' } }
    SchemaReference:
      type: object
      required: [name, subject, version]
      properties:
        name: { type: string }
        subject: { type: string }
        version: { type: integer }
    NewSchema:
      type: object
      required: [schema]
      properties:
        schema: { type: string }
        schemaType: { type: string }
        references: { type: array, items: { $ref: '#/components/schemas/SchemaReference' } }
    SchemaVersion:
      type: object
      required: [subject, version, id, schema]
      properties:
        subject: { type: string }
        version: { type: integer }
        id: { type: integer }
        schema: { type: string }
        schemaType: { type: string }
        references: { type: array, items: { $ref: '#/components/schemas/SchemaReference' } }
    SchemaId:
      type: object
      properties:
        id: { type: integer }
    SubjectVersion:
      type: object
      properties:
        subject: { type: string }
        version: { type: integer }
    CompatibilityResult:
      type: object
      required: [is_compatible]
      properties:
        is_compatible: { type: boolean }
        messages: { type: array, items: { type: string } }
    CompatibilityLevel:
      type: object
      properties:
        compatibilityLevel: { type: string }
    NewCompatibility:
      type: object
      required: [compatibility]
      properties:
        compatibility: { type: string }
